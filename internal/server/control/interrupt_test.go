package control

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"testing/synctest"
)

// Ctrl-C ends a command whose daemon never begins, because it is frozen or cannot open one more file.
func TestInterruptOfAWaitingCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		command, daemon := net.Pipe()
		go func() { _, _ = io.Copy(io.Discard, daemon) }()
		signals := make(chan os.Signal, 1)
		signals <- os.Interrupt
		if _, err := Run(command, Start{}, signals, nil, func() {}); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v", err)
		}
	})
}
