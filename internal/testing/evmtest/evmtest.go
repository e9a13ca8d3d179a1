// Package evmtest has a stand-in for the EVM module, so that tests of the ledger's side need no go-ethereum. The stand-in takes the
// last value of an EVM step as a script, and asks the questions in it. A program that imports this package knows the stand-in.
package evmtest

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
)

func init() { evm.Known = append(evm.Known, Hash()) }

// Order is a step of a script that is no question.
type Order byte

// The orders.
const (
	Echo Order = 253 + iota // return the answer to the last question
	Trap
	Loop
)

// Script encodes steps, each an Order or a question ([]any) of up to 252 bytes. The stand-in reads it from the end.
func Script(steps ...any) []byte {
	script := []byte{0}
	for _, step := range slices.Backward(steps) {
		if order, ok := step.(Order); ok {
			script = append(script, byte(order))
			continue
		}
		row, err := wire.AppendRow(nil, step.([]any))
		if err != nil || len(row) >= int(Echo) {
			panic(fmt.Sprint("no question for the stand-in: ", step))
		}
		script = append(append(script, row...), byte(len(row)))
	}
	return script
}

// Install writes the stand-in to a folder of modules, and returns its hash.
func Install(dir string) (hash string, err error) {
	return Hash(), os.WriteFile(filepath.Join(dir, Hash()+".wasm"), module(), 0o600)
}

// Hash returns the hash of the stand-in.
func Hash() string { return fmt.Sprintf("%x", sha256.Sum256(module())) }

func module() []byte {
	type code = []byte
	sized := func(parts ...code) code {
		all := slices.Concat(parts...)
		return append(binary.AppendUvarint(nil, uint64(len(all))), all...)
	}
	section := func(id byte, items ...code) code {
		return append(code{id}, sized(code{byte(len(items))}, slices.Concat(items...))...)
	}
	push := func(n int) code { return code{0x41, byte(n) | 0x80, byte(n>>7) | 0x80, byte(n >> 14)} }
	// The memory has the question "request" at 0, a question "return" at echo that ends with the last answer, and the request.
	const echo, answer, request = 16, 16 + 7, 32 << 10
	var (
		getAt, setAt, getN, setN, getLast, setLast = code{0x20, 0}, code{0x21, 0}, code{0x20, 1}, code{0x21, 1}, code{0x20, 2}, code{0x21, 2}
		ask, copyAnswer, load, store, add, sub     = code{0x10, 0}, code{0x10, 1}, code{0x2d, 0, 0}, code{0x3a, 0, 0}, code{0x6a}, code{0x6b}
		loop, again, end                           = code{0x03, 0x40}, code{0x0c, 0}, code{0x0b}
	)
	on := func(n Order, then ...code) code {
		return slices.Concat(getN, push(int(n)), code{0x46, 0x04, 0x40}, slices.Concat(then...), end)
	}
	run := sized(code{1, 3, 0x7f},
		push(0), push(9), ask, push(request), add, setAt, push(request), copyAnswer,
		loop, getAt, push(1), sub, setAt, getAt, load, setN,
		on(0, code{0x0f}), on(Trap, code{0x00}), on(Loop, loop, again, end),
		on(Echo, push(echo), push(answer), load, push(1), add, store, push(answer), push('n'), store,
			push(echo), getLast, push(7), add, ask, code{0x0f}),
		getAt, getN, sub, setAt, getAt, getN, ask, setLast, push(answer), copyAnswer,
		again, end, end)
	return slices.Concat(code("\x00asm\x01\x00\x00\x00"),
		section(1, code{0x60, 2, 0x7f, 0x7f, 1, 0x7f}, code{0x60, 1, 0x7f, 0}, code{0x60, 0, 0}),
		section(2, code("\x05aergo\x03ask\x00\x00"), code("\x05aergo\x06answer\x00\x01")),
		section(3, code{2}), section(5, code{0, 1}),
		section(7, code("\x03run\x00\x02"), code("\x06memory\x02\x00")),
		section(10, run),
		section(11, slices.Concat(code{0}, push(0), end, sized(code("\x81\x67request\x00\x00\x00\x00\x00\x00\x00\x00\x66retur")))))
}
