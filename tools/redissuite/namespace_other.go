//go:build !linux

package main

import (
	"errors"
	"syscall"
)

const inside = "REDISSUITE_INSIDE"

func onlyLoopback() *syscall.SysProcAttr { return nil }

func runInside(string, []string) error {
	return errors.New("the tests make nodes connect to each other, so they need a Linux network namespace")
}
