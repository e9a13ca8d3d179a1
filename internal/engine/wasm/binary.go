package wasm

import (
	"encoding/binary"
	"strings"
	"unicode/utf8"
)

const magic = "\x00asm\x01\x00\x00\x00"

// Value types.
const (
	typeI32 = 0x7f
	typeI64 = 0x7e
	typeF32 = 0x7d
	typeF64 = 0x7c
)

// refuse ends the rewriting with the verdict Invalid. Only rewrite recovers.
func refuse(format string, args ...any) { panic(verdict(Invalid, format, args...)) }

// reader reads WebAssembly's binary format from its front. Its methods call refuse.
type reader struct{ rest []byte }

func (r *reader) take(n int) []byte {
	if n > len(r.rest) {
		refuse("it ends too early")
	}
	taken := r.rest[:n]
	r.rest = r.rest[n:]
	return taken
}

func (r *reader) byte() byte { return r.take(1)[0] }

// unsigned reads a number of 32 bits.
func (r *reader) unsigned() uint32 {
	x, n := binary.Uvarint(r.rest[:min(len(r.rest), 5)])
	if n <= 0 || x>>32 != 0 {
		refuse("it has a malformed number")
	}
	r.take(n)
	return uint32(x)
}

// signed reads a number of so many bits.
func (r *reader) signed(bits int) (x int64) {
	for shift := 0; shift < bits; shift += 7 {
		b := r.byte()
		x |= int64(b&0x7f) << shift
		if b >= 0x80 {
			continue
		}
		if spare := int8(b<<1) >> min(bits-shift, 7); spare != 0 && spare != -1 {
			break
		}
		unused := max(64-shift-7, 0)
		return x << unused >> unused
	}
	refuse("it has a malformed number")
	return 0
}

// count reads how many of something follow.
func (r *reader) count(most int, what string) int {
	n := r.unsigned()
	if uint64(n) > uint64(most) {
		refuse("it has %d %s; the most is %d", n, what, most)
	}
	return int(n)
}

// index reads the index of one of n things. The check keeps a module from naming what the rewriting adds.
func (r *reader) index(n int, what string) int {
	i := r.unsigned()
	if uint64(i) >= uint64(n) {
		refuse("it names the %s %d, which it does not have", what, i)
	}
	return int(i)
}

// sized reads a length and that many bytes.
func (r *reader) sized() []byte {
	return r.take(int(min(uint64(r.unsigned()), uint64(len(r.rest))+1)))
}

func (r *reader) name() string {
	name := r.sized()
	if len(name) > maxName || !utf8.Valid(name) {
		refuse("it has a name that is not UTF-8 of at most %d bytes", maxName)
	}
	return string(name)
}

func (r *reader) valueType() byte {
	t := r.byte()
	if t < typeF64 || t > typeI32 {
		refuse("it uses the type %#x; only i32, i64, f32 and f64 are allowed, without SIMD or references", t)
	}
	return t
}

// limits reads the smallest and the largest size of a table or a memory. limit is -1 if there is no largest.
func (r *reader) limits(most int, what string) (least int, limit int64) {
	flags := r.byte()
	if flags > 1 {
		refuse("it has a shared or 64-bit memory; threads are not allowed")
	}
	if least = r.count(most, what); flags == 0 {
		return least, -1
	}
	if limit = int64(r.unsigned()); limit < int64(least) {
		refuse("it has more %s than its own maximum", what)
	}
	return least, limit
}

// constant reads a constant expression, and returns its value if that is an integer.
func (r *reader) constant() (x int64) {
	switch r.byte() {
	case opI32Const:
		x = r.signed(32)
	case opI64Const:
		x = r.signed(64)
	case opF32Const:
		r.take(4)
	case opF64Const:
		r.take(8)
	default:
		refuse("it has an initial value that is not a plain number")
	}
	if r.byte() != opEnd {
		refuse("it has an initial value that is not a plain number")
	}
	return x
}

// since returns what was read since the rest was from.
func (r *reader) since(from []byte) []byte { return from[:len(from)-len(r.rest)] }

// writer writes the binary format.
type writer []byte

func (w *writer) bytes(b ...byte) { *w = append(*w, b...) }

func (w *writer) unsigned(x int) { *w = binary.AppendUvarint(*w, uint64(x)) }

// op writes an instruction with an index.
func (w *writer) op(op byte, index int) {
	w.bytes(op)
	w.unsigned(index)
}

// i64 writes i64.const with a number that is not negative.
func (w *writer) i64(x int64) {
	for w.bytes(opI64Const); x >= 0x40; x >>= 7 {
		w.bytes(byte(x) | 0x80)
	}
	w.bytes(byte(x))
}

func (w *writer) sized(b []byte) {
	w.unsigned(len(b))
	w.bytes(b...)
}

// signature is the type of a function: the bytes of its value types.
type signature struct{ params, results string }

// String gives the form that Func.Type has, such as "i32 i32 -> i64".
func (s signature) String() string {
	names := strings.NewReplacer("\x7f", "i32 ", "\x7e", "i64 ", "\x7d", "f32 ", "\x7c", "f64 ")
	return strings.TrimSpace(names.Replace(s.params) + "-> " + names.Replace(s.results))
}
