// Package function calls the functions of contracts: exports of WebAssembly modules, and scripts. It turns SQL values into
// arguments and back, and keeps loaded code for the whole process.
//
//	library, err := function.Module(hash, read, until) // or function.InterpreterOf(dialect).Scripts(list, until)
//	err = library.Check(signature)
//	value, steps, err := library.Call(signature, args, wasm.Budget{Steps: 1_000_000})
//
// docs/reference/functions.md has the calling convention. [Judged] tells which errors are the same on every machine. All
// functions are safe for concurrent use.
package function

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"
	"unicode"
	"unicode/utf16"

	"github.com/aergo-git/aergo-git/internal/engine/wasm"
)

// Signature is the declaration of a function. A type is INTEGER, TEXT or BLOB; any other counts as TEXT.
type Signature struct {
	Name    string
	Params  []string
	Returns string
}

const (
	integer = "INTEGER"
	blob    = "BLOB"
)

// Limits that decide verdicts.
const (
	maxResult  = 64 << 10 // bytes, as the longest value of SQL
	maxMessage = 200      // characters
)

// Refusal is the error of a function that has called fail, as a REQUIRE does. It is the function's own text.
type Refusal string

func (r Refusal) Error() string { return string(r) }

// Mistake is the error of a function that is written or declared wrongly.
type Mistake struct {
	Text         string
	Script       int // index of the script, for an error of Scripts
	Line, Column int // in the script, from 1; 0 for a module
}

func (m *Mistake) Error() string { return m.Text }

func mistake(format string, args ...any) *Mistake {
	return &Mistake{Text: fmt.Sprintf(format, args...)}
}

// Judged tells whether every machine gets this error: a [Refusal], a [*Mistake] or a [*wasm.Verdict].
func Judged(err error) bool {
	switch err.(type) {
	case Refusal, *Mistake, *wasm.Verdict:
		return true
	}
	return false
}

// Library is a loaded module, or the loaded scripts of a contract.
type Library struct {
	module  *wasm.Module
	image   *wasm.Image
	scripts map[string]int // their indexes by name; nil for a module
	code    int            // bytes of a module
	used    atomic.Bool
}

// FirstUse is true once after the library was loaded.
func (l *Library) FirstUse() bool { return !l.used.Swap(true) }

// Steps returns the steps of the library's start.
func (l *Library) Steps() uint64 { return l.image.Steps() }

// Memory returns the bytes of memory with which a call begins.
func (l *Library) Memory() int { return l.image.Size() }

// Size estimates the bytes that the library takes of this process. It decides verdicts, and is the same on every machine.
func (l *Library) Size() int { return max(leastSize, 16*l.code+3*l.Memory()) }

// Work estimates the microseconds for loading the library. It decides verdicts, and is the same on every machine.
func (l *Library) Work() uint64 {
	work := l.Steps() / wasm.StepsPerGas
	if l.scripts == nil {
		work += uint64(l.module.Work())
	}
	return work
}

// Work checks a module as far as that is fast, and estimates the microseconds for compiling it.
func Work(code []byte) (int64, error) { return wasm.Work(code, wasm.Options{}) }

// Module loads a module. It calls read only if this process does not have the module with this SHA-256. Unless until is
// zero, the error is [ErrLate] after that time, and read runs in another goroutine, which may outlast the call.
func Module(hash [32]byte, read func() ([]byte, error), until time.Time) (*Library, error) {
	return loaded.get(key{hash: hash}, until, func(stop func() error) (*Library, error) {
		code, err := read()
		if err != nil {
			return nil, err
		}
		m, err := wasm.Compile(code, wasm.Options{Host: host, Cache: wasm.CacheDir()})
		if err != nil {
			return nil, err
		}
		image, err := m.StartOrStop(nil, stop)
		if err != nil {
			return nil, err
		}
		return &Library{module: m, image: image, code: len(code)}, nil
	})
}

// wasmType returns the type that a module's export must have for a function.
func (s Signature) wasmType() string {
	var text string
	for _, t := range s.Params {
		if t == integer {
			text += "i64 "
		} else {
			text += "i32 i32 "
		}
	}
	if s.Returns == integer {
		return text + "-> i64"
	}
	return text + "->"
}

// Check returns a *Mistake unless a module has the exports that a function needs.
func (l *Library) Check(s Signature) error {
	want := s.wasmType()
	switch is := l.module.Type(s.Name); {
	case l.scripts != nil: // Scripts has checked them
	case is == "":
		return mistake("it exports no function %s", s.Name)
	case is != want:
		return mistake("it exports %s as (%s), but the declaration needs (%s)", s.Name, is, want)
	case strings.Contains(want, "i32") && l.module.Type("alloc") != "i32 -> i32":
		return mistake("it exports no function alloc (i32 -> i32), which gives the memory for TEXT and BLOB arguments")
	}
	return nil
}

// Call calls a function that has passed Check. Arguments and the value are int64, string or []byte, as the signature says; the
// value is nil if the function gave none. A text may be invalid UTF-8. steps is at most b.Steps.
func (l *Library) Call(s Signature, args []any, b wasm.Budget) (value any, steps uint64, err error) {
	var got answer
	var printed string
	b.Env = &got
	steps, err = l.image.Run(b, func(c *wasm.Call) (err error) {
		if l.scripts != nil {
			value, err = callScript(c, l.scripts[s.Name], s, args)
		} else {
			value, err = callModule(c, s, args)
		}
		printed = c.Output()
		return err
	})
	var v *wasm.Verdict
	switch {
	case errors.As(err, &v) && v.Kind == wasm.Trap && message(printed) != "": // Go and Rust print why they panic
		return nil, steps, mistake("%s", message(printed))
	case err != nil:
		return nil, steps, err
	case value != nil || got.bytes == nil:
		return value, steps, nil
	case s.Returns == blob:
		return got.bytes, steps, nil
	}
	return string(got.bytes), steps, nil
}

func callModule(c *wasm.Call, s Signature, args []any) (any, error) {
	stack := make([]uint64, 0, 2*len(args))
	for _, v := range args {
		if n, ok := v.(int64); ok {
			stack = append(stack, uint64(n))
			continue
		}
		var err error
		if stack, err = pass(c, stack, bytesOf(v)); err != nil {
			return nil, err
		}
	}
	results, err := c.Invoke(s.Name, stack...)
	if err != nil || len(results) == 0 {
		return nil, err
	}
	return int64(results[0]), nil
}

func bytesOf(v any) []byte {
	if text, ok := v.(string); ok {
		return []byte(text)
	}
	b, _ := v.([]byte)
	return b
}

// pass copies bytes into the module's memory, and appends their address and length to the stack.
func pass(c *wasm.Call, stack []uint64, data []byte) ([]uint64, error) {
	address, err := c.Invoke("alloc", uint64(len(data)))
	if err != nil {
		return nil, err
	}
	room, err := c.Bytes(uint32(address[0]), uint32(len(data)))
	copy(room, data)
	return append(stack, address[0], uint64(len(data))), err
}

// answer is what a run has given to aergo.result.
type answer struct{ bytes []byte }

// host has what a module may import, besides WASI.
var host = []wasm.Func{
	{Module: "aergo", Name: "result", Type: "i32 i32 ->", Do: func(c *wasm.Call, stack []uint64) error {
		data, err := c.Bytes(uint32(stack[0]), uint32(stack[1]))
		if err == nil && len(data) > maxResult {
			err = mistake("its result has %d bytes; the most is %d", len(data), maxResult)
		}
		if got, ok := c.Env.(*answer); ok && err == nil {
			got.bytes = append([]byte{}, data...)
		}
		return err
	}},
	{Module: "aergo", Name: "fail", Type: "i32 i32 ->", Do: func(c *wasm.Call, stack []uint64) error {
		text, err := readMessage(c, stack[0], stack[1])
		if err != nil {
			return err
		}
		return Refusal(text)
	}},
	{Module: "env", Name: "abort", Type: "i32 i32 i32 i32 ->", Do: abort},
}

// abort is what AssemblyScript calls for throw and assert. Its strings are UTF-16, and have their length before them.
func abort(c *wasm.Call, stack []uint64) error {
	address := uint32(stack[0])
	if address < 4 {
		return mistake("it aborted in line %d", uint32(stack[2]))
	}
	length, err := c.Bytes(address-4, 4)
	if err != nil {
		return err
	}
	data, err := c.Bytes(address, min(binary.LittleEndian.Uint32(length), 2*maxMessage))
	if err != nil {
		return err
	}
	units := make([]uint16, len(data)/2)
	for i := range units {
		units[i] = binary.LittleEndian.Uint16(data[2*i:])
	}
	return mistake("%s", message(string(utf16.Decode(units))))
}

func readMessage(c *wasm.Call, address, length uint64) (string, error) {
	data, err := c.Bytes(uint32(address), min(uint32(length), 4*maxMessage))
	return message(string(data)), err
}

// message makes a module's text fit for a receipt: its first paragraph on one line, as valid UTF-8.
func message(text string) string {
	text, _, _ = strings.Cut(strings.TrimLeft(text, "\n"), "\n\n")
	var line bytes.Buffer
	for i, r := range []rune(strings.TrimRight(text, "\n")) {
		if i == maxMessage {
			break
		}
		if unicode.IsControl(r) {
			r = ' '
		}
		line.WriteRune(r)
	}
	return line.String()
}
