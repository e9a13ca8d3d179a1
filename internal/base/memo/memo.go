// Package memo remembers the results of functions, in bounded memory.
package memo

import (
	"cmp"
	"sync"
)

// Map has results that their keys alone determine, so none becomes stale. A full Map is emptied. It is safe for concurrent use.
type Map[K comparable, V any] struct {
	Limit int // of entries; zero means 1,024

	mu     sync.RWMutex
	values map[K]V
}

const defaultLimit = 1024

// Get returns the value of a key, if it is remembered.
func (m *Map[K, V]) Get(key K) (value V, ok bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	value, ok = m.values[key]
	return value, ok
}

// Put remembers a value.
func (m *Map[K, V]) Put(key K, value V) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.values == nil {
		m.values = map[K]V{}
	} else if len(m.values) >= cmp.Or(m.Limit, defaultLimit) {
		clear(m.values)
	}
	m.values[key] = value
}

// Do returns the remembered value of a key, or computes it. It remembers no error. Several goroutines may compute the same value at once.
func (m *Map[K, V]) Do(key K, compute func() (V, error)) (V, error) {
	if value, ok := m.Get(key); ok {
		return value, nil
	}
	value, err := compute()
	if err == nil {
		m.Put(key, value)
	}
	return value, err
}

// Clear forgets all values.
func (m *Map[K, V]) Clear() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.values = nil
}
