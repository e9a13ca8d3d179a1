package wasm

import "bytes"

// snapshot is the memory of an image.
type snapshot struct {
	bytes []byte
	file  *sharedFile // the same bytes for mapping, or nil
}

func newSnapshot(memory []byte) *snapshot {
	return &snapshot{bytes.Clone(memory), share(memory)}
}

// memory is the memory of an instance.
//
// Invariant: the bytes between its length and its capacity are zero.
type memory struct {
	bytes []byte
	mapping
}

// grow makes the memory longer.
func (m *memory) grow(size int) {
	if size > cap(m.bytes) { // never with a mapping
		m.bytes = append(make([]byte, 0, size+size/4), m.bytes...)
	}
	m.bytes = m.bytes[:size]
}

// restore makes the memory equal to a snapshot. Where the system can tell which pages were written, restore copies only those.
func (m *memory) restore(s *snapshot) error {
	if s.file != nil {
		return m.restoreWritten(s)
	}
	m.grow(max(len(m.bytes), len(s.bytes)))
	m.wipe(copy(m.bytes, s.bytes))
	return nil
}
