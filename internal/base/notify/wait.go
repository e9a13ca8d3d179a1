package notify

import (
	"context"
	"time"
)

// Sleep waits for a while. It returns false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// Await calls f, which cannot be interrupted, and returns early if ctx ends. If f succeeds after that, undo is called.
func Await(ctx context.Context, f func() error, undo func()) error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		go func() {
			if <-done == nil {
				undo()
			}
		}()
		return ctx.Err()
	}
}
