package sqlite

import (
	"errors"
	"runtime"
	"strings"
	"unsafe"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// C code may only get addresses in C memory or of pinned Go objects: the Go stack may move
// during a call, and the garbage collector does not see addresses held by C.

var errNoMemory = fault.MarkOS(errors.New("sqlite: out of memory"))

// deref turns an address from C into a pointer.
func deref[T any](p uintptr) *T { return *(**T)(unsafe.Pointer(&p)) }

// address gives the address of a pinned Go object, for user data.
func address[T any](p *T) uintptr { return uintptr(unsafe.Pointer(p)) }

// stringAddress returns the address of a string's bytes. The string must be on the heap, and the
// caller must keep it alive.
func stringAddress(s string) uintptr { return uintptr(unsafe.Pointer(unsafe.StringData(s))) }

// pin pins p until the Pinner is unpinned, and gives its address.
func pin[T any](pinner *runtime.Pinner, p *T) uintptr {
	pinner.Pin(p)
	return address(p)
}

// cFunc gives the C function pointer of a declared function. A Go func value points to a closure
// record; the record of a declared function is static read-only data, so its address is stable.
func cFunc[T any](f T) uintptr { return *(*uintptr)(unsafe.Pointer(&struct{ f T }{f})) }

// cView gives n bytes of C memory without copying.
func cView(p uintptr, n int) []byte {
	if p == 0 || n == 0 {
		return nil
	}
	return unsafe.Slice(deref[byte](p), n)
}

// cStringView gives the bytes of a NUL-terminated C string without copying.
func cStringView(p uintptr) []byte {
	if p == 0 {
		return nil
	}
	n := 0
	for *deref[byte](p + uintptr(n)) != 0 {
		n++
	}
	return cView(p, n)
}

// cString copies a NUL-terminated C string; NULL gives "".
func cString(p uintptr) string { return string(cStringView(p)) }

// memory is a thread context of the C library, with a small block where C writes results.
type memory struct {
	tls *libc.TLS
	out uintptr // block of outSize bytes
}

const outSize = 64

func newMemory() (memory, error) {
	if errAllocator != nil {
		return memory{}, errAllocator
	}
	watchMemory()
	m := memory{tls: libc.NewTLS()}
	if m.out = m.malloc(outSize); m.out == 0 {
		m.tls.Close()
		return memory{}, errNoMemory
	}
	return m, nil
}

func (m *memory) close() {
	memoryBounds.Delete(m.tls)
	m.free(m.out)
	m.tls.Close()
	*m = memory{}
}

func (m *memory) malloc(n int) uintptr { return sqlite3.Xsqlite3_malloc64(m.tls, uint64(n)) }

func (m *memory) free(p uintptr) { sqlite3.Xsqlite3_free(m.tls, p) }

// newString copies s into C memory and appends a NUL. The caller must free the copy. A NUL inside
// s is an error, because it would hide the rest of s.
func (m *memory) newString(s string) (uintptr, error) {
	if strings.IndexByte(s, 0) >= 0 {
		return 0, misuse("NUL byte in %.40q", s)
	}
	p := m.malloc(len(s) + 1)
	if p == 0 {
		return 0, errNoMemory
	}
	b := cView(p, len(s)+1)
	copy(b, s)
	b[len(s)] = 0
	return p, nil
}

// newMessage is newString for error texts: it cuts s at a NUL, and gives NULL if memory is short.
func newMessage(tls *libc.TLS, s string) uintptr {
	if i := strings.IndexByte(s, 0); i >= 0 {
		s = s[:i]
	}
	m := memory{tls: tls}
	p, err := m.newString(s)
	if err != nil {
		return 0
	}
	return p
}

// interned caches strings that come again and again, such as table and column names, so that
// callbacks need not allocate.
type interned map[string]string

func (t *interned) get(p uintptr) string {
	b := cStringView(p)
	if len(b) == 0 {
		return ""
	}
	if s, ok := (*t)[string(b)]; ok {
		return s
	}
	if *t == nil || len(*t) >= maxInterned {
		*t = make(interned)
	}
	s := string(b)
	(*t)[s] = s
	return s
}
