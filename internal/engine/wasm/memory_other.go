//go:build !linux

package wasm

// On this system, the memory of an instance is a slice of Go, and each run copies the whole image.

type (
	sharedFile struct{}
	mapping    struct{}
)

func share([]byte) *sharedFile { return nil }

func (m *memory) reserve(int) error {
	m.bytes = []byte{}
	return nil
}

func (m *memory) free() {}

func (m *memory) restoreWritten(*snapshot) error { panic("no snapshot has a file") }

// wipe shortens the memory.
func (m *memory) wipe(size int) {
	clear(m.bytes[size:])
	m.bytes = m.bytes[:size]
}
