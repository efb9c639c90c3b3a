package server

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"strings"
	"syscall"
)

// watchSignals shuts the node down on SIGINT and SIGTERM, until stop is called. While loading, and on a second SIGINT, the process exits
// immediately. Mirrors server.c:sigShutdownHandler.
func (s *server) watchSignals() (stop func()) {
	got, done := make(chan os.Signal, 1), make(chan struct{})
	signal.Ignore(syscall.SIGHUP, syscall.SIGPIPE) // the node outlives its terminal and the reader of its log
	signal.Notify(got, syscall.SIGINT, syscall.SIGTERM)
	go func() {
		interrupted := false
		for {
			select {
			case sig := <-got:
				switch {
				case interrupted && sig == os.Interrupt:
					s.log.warning("You insist... exiting now.")
					if path := s.savingTo.Load(); path != nil {
						os.Remove(*path)
					}
					os.Exit(1)
				case !s.loaded.Load():
					s.log.warning("Received shutdown signal during loading, exiting now.")
					os.Exit(0)
				}
				interrupted = interrupted || sig == os.Interrupt
				s.send(func() { s.handleSignal(sig) })
			case <-done:
				return
			}
		}
	}()
	return func() { signal.Stop(got); close(done) }
}

func (s *server) handleSignal(sig os.Signal) {
	name, directive := "SIGTERM", "shutdown-on-sigterm"
	if sig == os.Interrupt {
		name, directive = "SIGINT", "shutdown-on-sigint"
	}
	s.log.warning("Received %s scheduling shutdown...", name)
	s.engine.Shutdown(strings.Fields(s.cfg.Text(directive))...)
}

// shutdown does the final save after the embedding program has canceled the context. A killed node saves nothing.
func (s *server) shutdown() error {
	if cause := context.Cause(s.ctx); errors.Is(cause, errKilled) {
		return cause
	}
	s.log.warning("User requested shutdown...")
	return s.engine.FinalSave(false, false)
}
