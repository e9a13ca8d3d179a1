package states_test

import (
	"reflect"
	"sync"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/states"
)

// fieldOf returns a private field of a store. With a test file inside package states, Go would compile all packages
// between it and repo again.
func fieldOf[T any](s *states.Store, name string) *T {
	field := reflect.ValueOf(s).Elem().FieldByName(name)
	return reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Interface().(*T)
}

// setLimit sets how many bytes of nodes a store holds in memory.
func setLimit(s *states.Store, bytes int) {
	*fieldOf[int](s, "limit") = bytes
	*fieldOf[int](s, "most") = bytes
}

// heldBytes returns how many bytes of nodes a store holds in memory.
func heldBytes(s *states.Store) int {
	mu := fieldOf[sync.RWMutex](s, "mu")
	mu.RLock()
	defer mu.RUnlock()
	return *fieldOf[int](s, "size")
}

// toldBlocks returns how many blocks a store remembers for Need.
func toldBlocks(s *states.Store) int {
	type blocks = map[objectstore.Hash]objectstore.Hash

	mu := fieldOf[sync.RWMutex](s, "mu")
	mu.RLock()
	defer mu.RUnlock()
	return len(*fieldOf[blocks](s, "told")) + len(*fieldOf[blocks](s, "toldBefore"))
}

// pretendSaving makes a store act as if it were writing states, until done is called.
func pretendSaving(s *states.Store) (done func()) {
	saving := fieldOf[sync.Mutex](s, "saving")
	saving.Lock()
	return saving.Unlock
}
