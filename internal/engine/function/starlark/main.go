//go:build wasip1

// Command starlark is the interpreter of LANGUAGE SCRIPT, as a WebAssembly module. Starlark as a library bounds neither time
// nor memory; inside a module, both are metered.
//
// Every byte of the module decides gas, so a change of this folder or of the compiler makes a new engine. make starlark builds
// the module again, and compares it with the embedded one. ../script.go is the other side of the calls.
package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"unsafe"

	"go.starlark.net/lib/json"
	"go.starlark.net/lib/math"
	"go.starlark.net/resolve"
	"go.starlark.net/starlark"
	"go.starlark.net/syntax"
)

//go:wasmimport aergo result
func result(value string)

// fail refuses the call, and broken reports a mistake in the script. Neither returns.

//go:wasmimport aergo fail
func fail(text string)

//go:wasmimport aergo broken
func broken(line, column int32, text string)

const file = "script"

var (
	options = &syntax.FileOptions{Set: true, While: true, TopLevelControl: true, GlobalReassign: true, Recursion: true}

	predeclared = starlark.StringDict{"json": json.Module, "math": math.Module, "fail": starlark.NewBuiltin("fail", refuse)}

	functions []*starlark.Function // in the order of loading
	given     [][]byte             // keeps what alloc has returned from the garbage collector
)

func refuse(_ *starlark.Thread, _ *starlark.Builtin, args starlark.Tuple, _ []starlark.Tuple) (starlark.Value, error) {
	words := make([]string, len(args))
	for i, v := range args {
		var ok bool
		if words[i], ok = starlark.AsString(v); !ok {
			words[i] = v.String()
		}
	}
	fail(strings.Join(words, " "))
	return starlark.None, nil
}

func thread() *starlark.Thread { return &starlark.Thread{Print: func(*starlark.Thread, string) {}} }

//go:wasmexport alloc
func alloc(size uint32) unsafe.Pointer {
	b := make([]byte, size+1)
	given = append(given, b)
	return unsafe.Pointer(&b[0])
}

// load runs a script, and keeps its function. The script's globals are frozen then.
//
//go:wasmexport load
func load(name, source string, params int32) {
	globals, err := starlark.ExecFileOptions(options, thread(), file, source, predeclared)
	if err != nil {
		report(err)
	}
	f, ok := globals[name].(*starlark.Function)
	if !ok {
		broken(1, 1, "it has no def "+name)
	}
	if f.NumParams() != int(params) {
		broken(f.Position().Line, f.Position().Col, fmt.Sprintf("def %s has %d parameters, but CREATE FUNCTION declares %d", name, f.NumParams(), params))
	}
	functions = append(functions, f)
}

// settle leaves a heap in which a small call needs neither a collection nor a new span.
//
//go:wasmexport settle
func settle() {
	given = nil
	runtime.GC()
	const warm = "def f(n, s):\n  d = {s: [n]}\n  for i in range(n):\n    d[s + str(i)] = (i * 3000000000, '%d' % i)\n  return len(d)\nx = f(4, 'a')\n"
	if _, err := starlark.ExecFileOptions(options, thread(), file, warm, nil); err != nil {
		report(err)
	}
}

// call calls a function. Each argument is the first letter of its type and 8 bytes: an integer, or the length of the bytes that
// follow. returns is the first letter of the result's type.
//
//go:wasmexport call
func call(index int32, encoded string, returns int32) {
	f := functions[index]
	args := make(starlark.Tuple, 0, f.NumParams())
	for encoded != "" {
		kind, n := encoded[0], binary.LittleEndian.Uint64([]byte(encoded[1:9]))
		switch encoded = encoded[9:]; kind {
		case 'I':
			args = append(args, starlark.MakeInt64(int64(n)))
		case 'B':
			args, encoded = append(args, starlark.Bytes(encoded[:n])), encoded[n:]
		default:
			args, encoded = append(args, starlark.String(encoded[:n])), encoded[n:]
		}
	}
	v, err := starlark.Call(thread(), f, args, nil)
	if err != nil {
		report(err)
	}
	if v == starlark.None {
		return
	}
	answer, wanted := encode(v, returns)
	if wanted != "" {
		broken(f.Position().Line, f.Position().Col, fmt.Sprintf("it returned the %s %.40s instead of %s", v.Type(), v, wanted))
	}
	result(answer)
}

// encode returns the bytes of a result, or what was wanted instead.
func encode(v starlark.Value, returns int32) (answer, wanted string) {
	switch returns {
	case 'I':
		var n int64
		if v == starlark.True {
			n = 1
		} else if v != starlark.False && starlark.AsInt(v, &n) != nil {
			return "", "an int of 64 bits"
		}
		return string(binary.LittleEndian.AppendUint64(nil, uint64(n))), ""
	case 'B':
		if b, ok := v.(starlark.Bytes); ok {
			return string(b), ""
		}
		return "", "bytes"
	}
	if s, ok := v.(starlark.String); ok {
		return string(s), ""
	}
	return "", "a string"
}

// report gives an error to the host, with the innermost place in the script.
func report(err error) {
	var (
		at      = syntax.Position{Line: 1, Col: 1}
		text    = err.Error()
		parsing syntax.Error
		names   resolve.ErrorList
		running *starlark.EvalError
	)
	switch {
	case errors.As(err, &parsing):
		at, text = parsing.Pos, parsing.Msg
	case errors.As(err, &names):
		at, text = names[0].Pos, names[0].Msg
	case errors.As(err, &running):
		for _, frame := range running.CallStack {
			if frame.Pos.Filename() == file {
				at = frame.Pos
			}
		}
	}
	broken(at.Line, at.Col, text)
}

func main() {}
