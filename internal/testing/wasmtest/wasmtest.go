// Package wasmtest assembles small WASI commands, so that tests of hooks need no compiler.
package wasmtest

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// The functions of each module.
const (
	fdRead = iota
	fdWrite
	procExit
	fetch
	start
	twice
)

// The memory has an iovec at 0, a count at 8, the module's text at text, and room for input at room.
const (
	text = 16
	room = 4096
)

func sized(data ...[]byte) []byte {
	all := slices.Concat(data...)
	return append(binary.AppendUvarint(nil, uint64(len(all))), all...)
}

func name(s string) []byte { return sized([]byte(s)) }

func section(id byte, items ...[]byte) []byte {
	return append([]byte{id}, sized([]byte{byte(len(items))}, slices.Concat(items...))...)
}

// push puts numbers below 2^20 on the stack.
func push(numbers ...int) (code []byte) {
	for _, n := range numbers {
		code = append(code, 0x41, byte(n)|0x80, byte(n>>7)|0x80, byte(n>>14))
	}
	return code
}

func call(function byte) []byte { return []byte{0x10, function} }

func module(data string, tables int, code ...[]byte) []byte {
	kind := func(params, results int) []byte {
		return slices.Concat([]byte{0x60}, sized(bytes.Repeat([]byte{0x7f}, params)), sized(bytes.Repeat([]byte{0x7f}, results)))
	}
	const wasi = "wasi_snapshot_preview1"
	imports := func(from, function string, kind byte) []byte {
		return slices.Concat(name(from), name(function), []byte{0, kind})
	}
	again := slices.Concat([]byte{0x20, 0}, push(1), []byte{0x6b}, call(twice)) // twice(n - 1)
	return slices.Concat([]byte("\x00asm\x01\x00\x00\x00"),
		section(1, kind(4, 1), kind(1, 0), kind(6, 1), kind(0, 0)),
		section(2, imports(wasi, "fd_read", 0), imports(wasi, "fd_write", 0), imports(wasi, "proc_exit", 1), imports("aergo", "fetch", 2)),
		section(3, []byte{3}, []byte{1}),
		section(4, slices.Repeat([][]byte{binary.AppendUvarint([]byte{0x70, 0}, 1<<27)}, tables)...),
		section(5, []byte{0, 1}),
		section(7, append(name("_start"), 0, start), append(name("memory"), 2, 0)),
		section(10, sized([]byte{0}, slices.Concat(code...), []byte{0x0b}), sized([]byte{0, 0x20, 0, 0x04, 0x40}, again, again, []byte{0x0b, 0x0b})),
		section(11, slices.Concat([]byte{0}, push(text), []byte{0x0b}, name(data))))
}

// stream reads from standard input or writes to standard output. size puts the number of bytes on the stack.
func stream(function byte, at int, size []byte) []byte {
	store := []byte{0x36, 2, 0}
	return slices.Concat(push(0, at), store, push(4), size, store, push(int(function), 0, 1, 8), call(function), []byte{0x1a})
}

// Print prints a text.
func Print(s string) []byte { return module(s, 0, stream(fdWrite, text, push(len(s)))) }

// Echo prints its input.
func Echo() []byte {
	return module("", 0, stream(fdRead, room, push(room)), stream(fdWrite, room, append(push(8), 0x28, 2, 0)))
}

// Fetch sends a body to a URL, and prints the answer.
func Fetch(url, body string) []byte {
	return module(url+body, 0, stream(fdWrite, room, append(push(text, len(url), text+len(url), len(body), room, room), call(fetch)...)))
}

// Exit ends with a status.
func Exit(status int) []byte { return module("", 0, push(status), call(procExit)) }

// Loop loops for ever.
func Loop() []byte { return module("", 0, []byte{0x03, 0x40, 0x0c, 0, 0x0b}) }

// Recurse makes 2^100 calls, without a loop.
func Recurse() []byte { return module("", 0, push(100), call(twice)) }

// Grow asks for more and more memory.
func Grow() []byte {
	return module("", 0, []byte{0x03, 0x40}, push(16), []byte{0x40, 0, 0x1a, 0x0c, 0, 0x0b})
}

// Tables has tables of several gigabytes, which are not part of its memory.
func Tables() []byte { return module("", 4) }
