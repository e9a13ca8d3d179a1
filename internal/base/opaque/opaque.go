// Package opaque has forms of atomic.Pointer, sync.Map and memo.Map for the fields of types that many packages use.
//
// A package that mentions an imported type compiles the methods of every generic type that can be reached from it, through private
// fields and methods too. For a repo.Repository that would be hundreds of functions in each package, also in programs that embed a
// ledger. So the types here have no methods, and their fields do not lead to the types that they replace.
//
// Their zero values are ready for use, and must not be copied afterwards.
package opaque

import (
	"sync"
	"sync/atomic"

	"github.com/aergo-git/aergo-git/internal/base/memo"
)

// Pointer is an atomic.Pointer without its methods.
type Pointer[T any] atomic.Pointer[T]

// Load is [atomic.Pointer.Load].
func Load[T any](p *Pointer[T]) *T {
	return (*atomic.Pointer[T])(p).Load()
}

// Store is [atomic.Pointer.Store].
func Store[T any](p *Pointer[T], value *T) {
	(*atomic.Pointer[T])(p).Store(value)
}

// CompareAndSwap is [atomic.Pointer.CompareAndSwap].
func CompareAndSwap[T any](p *Pointer[T], old, next *T) bool {
	return (*atomic.Pointer[T])(p).CompareAndSwap(old, next)
}

// Memo is a memo.Map without its methods.
type Memo[K comparable, V any] memo.Map[K, V]

// MemoOf returns m with its methods.
func MemoOf[K comparable, V any](m *Memo[K, V]) *memo.Map[K, V] {
	return (*memo.Map[K, V])(m)
}

// Map holds a sync.Map, which has generic fields.
type Map struct {
	once    sync.Once
	entries any // a *sync.Map
}

// MapOf returns the sync.Map that m holds.
func MapOf(m *Map) *sync.Map {
	m.once.Do(func() { m.entries = new(sync.Map) })
	return m.entries.(*sync.Map)
}
