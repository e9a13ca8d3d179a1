// Package notify lets goroutines wait for a change.
package notify

import "sync"

// Signal wakes all goroutines that wait for it. The zero value is ready, and several goroutines may use it.
type Signal struct {
	mu   sync.Mutex
	wait chan struct{} // nil: no goroutine waits
}

// Next returns a channel that the next call of Send closes. Call it before you look at what may change, or you can miss a change.
func (s *Signal) Next() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.wait == nil {
		s.wait = make(chan struct{})
	}
	return s.wait
}

// Send wakes the goroutines that wait now.
func (s *Signal) Send() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.wait != nil {
		close(s.wait)
		s.wait = nil
	}
}
