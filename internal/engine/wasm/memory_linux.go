package wasm

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

// On Linux, the memory of an instance is a private mapping of a file that has the image. The kernel copies a page when the
// module first writes to it, and /proc/self/pagemap tells which pages are such copies. After a run, only these pages are
// restored. They stay copies, so the next run writes to them without a page fault.

const (
	smallImage   = 4 * Page // is copied faster than the kernel answers
	restoresKept = 256      // then the copies go back to the kernel, so that one large run does not slow down all later ones
)

// sharedFile is a file in memory.
type sharedFile = os.File

// mapping is the address space of a memory.
type mapping struct {
	whole    []byte
	of       *snapshot // is mapped at its front
	restores int
	entries  []byte // of pagemap
}

// share returns a file with the bytes of an image, or nil if copying all of them is better or the only way.
func share(image []byte) *sharedFile {
	if len(image) <= smallImage || pagemap() == nil {
		return nil
	}
	return memoryFile(image)
}

func memoryFile(content []byte) *os.File {
	fd, err := unix.MemfdCreate("wasm", unix.MFD_CLOEXEC)
	if err != nil {
		return nil
	}
	f := os.NewFile(uintptr(fd), "wasm")
	if _, err := f.Write(content); err != nil {
		_ = f.Close()
		return nil
	}
	return f
}

// pagemap opens the table of this process's pages. It returns nil unless the table passes a test: emulators and sandboxes
// have none, or one of other addresses or in another byte order. The flags in such a table are arbitrary, so a few pages could pass by chance.
var pagemap = sync.OnceValue(func() *os.File {
	table, err := os.Open("/proc/self/pagemap")
	if err != nil {
		return nil
	}
	if showsWrittenPages(table) {
		return table
	}
	_ = table.Close() // it was only read
	return nil
})

// showsWrittenPages writes every other page of a mapped file and of the memory behind it, and reports whether the table has exactly these.
func showsWrittenPages(table *os.File) bool {
	const mapped, all = 96, 128
	size := os.Getpagesize()
	s := &snapshot{bytes: bytes.Repeat([]byte{1}, mapped*size)}
	s.file = memoryFile(s.bytes)
	if s.file == nil || Page%size != 0 {
		return false
	}
	defer s.file.Close()

	var m memory
	if m.reserve(all*size) != nil {
		return false
	}
	defer m.free()
	if m.remap(s) != nil {
		return false
	}
	m.grow(all * size)

	var written, found []int
	for page := 1; page < all; page += 2 {
		m.bytes[page*size] = m.bytes[min(page-1, mapped-2)*size] + 1 // a page of the file that is only read must not count
		written = append(written, page)
	}
	err := m.written(table, func(at int) { found = append(found, at/size) })
	return err == nil && slices.Equal(found, written)
}

// reserve takes address space. The kernel gives memory when a page is first used.
func (m *memory) reserve(size int) (err error) {
	if m.whole, err = unix.Mmap(-1, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON|unix.MAP_NORESERVE); err != nil {
		return fmt.Errorf("no memory for a WebAssembly module: %w", err)
	}
	_ = unix.Madvise(m.whole, unix.MADV_NOHUGEPAGE)
	m.bytes = m.whole[:0]
	return nil
}

func (m *memory) free() {
	_ = unix.Munmap(m.whole)
	*m = memory{}
}

// wipe shortens the memory. A kernel that has passed the test of pagemap gets large parts back; an emulator may ignore that advice.
func (m *memory) wipe(size int) {
	if rest := m.bytes[size:]; len(rest) <= smallGrowth || m.of == nil || unix.Madvise(rest, unix.MADV_DONTNEED) != nil {
		clear(rest)
	}
	m.bytes = m.bytes[:size]
}

// remap maps a snapshot at the front of the memory, in place of all copies.
func (m *memory) remap(s *snapshot) error {
	m.grow(max(len(m.bytes), len(s.bytes)))
	m.wipe(len(s.bytes))
	_, err := unix.MmapPtr(int(s.file.Fd()), 0, unsafe.Pointer(&m.whole[0]), uintptr(len(s.bytes)), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_FIXED)
	if err != nil {
		return fmt.Errorf("no memory for a WebAssembly module: %w", err)
	}
	m.of, m.restores = s, 0
	return nil
}

func (m *memory) restoreWritten(s *snapshot) error {
	if m.restores++; m.of != s || m.restores > restoresKept {
		return m.remap(s)
	}
	if len(m.bytes)-len(s.bytes) > smallGrowth {
		m.wipe(len(s.bytes))
	}
	size := os.Getpagesize()
	err := m.written(pagemap(), func(at int) {
		if page := m.bytes[at : at+size]; at < len(s.bytes) {
			copy(page, s.bytes[at:])
		} else {
			clear(page)
		}
	})
	if err != nil {
		return m.remap(s)
	}
	m.bytes = m.bytes[:len(s.bytes)]
	return nil
}

// written calls found with the offset of each page that may differ from what was mapped.
func (m *memory) written(table *os.File, found func(at int)) error {
	const present, swapped, ofFile = 1 << 63, 1 << 62, 1 << 61
	size := os.Getpagesize()
	n := len(m.bytes) / size
	m.entries = slices.Grow(m.entries[:0], 8*n)[:8*n]
	if _, err := table.ReadAt(m.entries, int64(uintptr(unsafe.Pointer(&m.whole[0]))/uintptr(size))*8); err != nil {
		return err
	}
	for i := range n {
		if e := binary.NativeEndian.Uint64(m.entries[8*i:]); e&swapped != 0 || e&(present|ofFile) == present {
			found(i * size)
		}
	}
	return nil
}
