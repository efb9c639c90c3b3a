//go:build !linux

package server

import "errors"

func (s *server) pin(string) {}

func pinProcess(string) {}

func markSocket(uintptr, int64) error { return errors.ErrUnsupported }

func threadCPU() (user, system int64, ok bool) { return 0, 0, false }
