package function

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	_ "embed"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/engine/wasm"
)

// InterpreterHash is the SHA-256 of the module that runs scripts. The module decides results and gas, so the hash is a part of
// dialect 1. The folder starlark has its source.
const InterpreterHash = "cb09062e93aa96724b695c78c1a538ee25c9adddcdfe0cc8d4b42e67055e66ef"

//go:embed starlark.wasm.gz
var packedInterpreter []byte

// Interpreter returns the module that runs scripts.
func Interpreter() ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(packedInterpreter))
	if err != nil {
		return nil, err
	}
	code, err := io.ReadAll(r)
	if err == nil && fmt.Sprintf("%x", sha256.Sum256(code)) != InterpreterHash {
		err = fmt.Errorf("this program was built with another interpreter of scripts than %s", InterpreterHash)
	}
	return code, err
}

// scriptHost has the imports of the interpreter.
var scriptHost = append(slices.Clip(host), wasm.Func{Module: "aergo", Name: "broken", Type: "i32 i32 i32 i32 ->", Do: func(c *wasm.Call, stack []uint64) error {
	text, err := readMessage(c, stack[2], stack[3])
	if err != nil {
		return err
	}
	return &Mistake{Text: text, Line: int(int32(stack[0])), Column: int(int32(stack[1]))}
}})

// interpreter is compiled when the first script needs it.
var interpreter struct {
	sync.Mutex
	module *wasm.Module
}

func sharedInterpreter() (_ *wasm.Module, err error) {
	interpreter.Lock()
	defer interpreter.Unlock()
	if interpreter.module == nil {
		interpreter.module, err = compileInterpreter(wasm.Options{Cache: wasm.CacheDir()})
	}
	return interpreter.module, err
}

func compileInterpreter(o wasm.Options) (m *wasm.Module, err error) {
	o.Host, o.Trusted = scriptHost, true
	code, err := Interpreter()
	if err == nil {
		m, err = wasm.Compile(code, o)
	}
	if err != nil {
		return nil, fmt.Errorf("loading the interpreter of scripts: %v", err) // never a verdict on a script
	}
	return m, nil
}

// Script is a function in Starlark. Its source defines a function of its name.
type Script struct {
	Signature
	Source string
}

// Scripts loads the scripts of a contract. The top level of each runs once. An error of a script is a *Mistake. until is as
// for [Module].
func Scripts(list []Script, until time.Time) (*Library, error) {
	sum := sha256.New()
	for _, s := range list {
		fmt.Fprintf(sum, "%s %d %d %s", s.Name, len(s.Params), len(s.Source), s.Source)
	}
	return loaded.get(key{hash: [32]byte(sum.Sum(nil)), scripts: true}, until, func(stop func() error) (*Library, error) {
		m, err := sharedInterpreter()
		if err != nil {
			return nil, err
		}
		return startScripts(m, list, stop)
	})
}

func startScripts(m *wasm.Module, list []Script, stop func() error) (*Library, error) {
	l := &Library{module: m, scripts: map[string]int{}}
	at := 0
	var err error
	l.image, err = m.StartOrStop(func(c *wasm.Call) error {
		for i, s := range list {
			at, l.scripts[s.Name] = i, i
			stack, err := pass(c, nil, []byte(s.Name))
			if err == nil {
				stack, err = pass(c, stack, []byte(s.Source))
			}
			if err == nil {
				_, err = c.Invoke("load", append(stack, uint64(len(s.Params)))...)
			}
			if err != nil {
				return err
			}
		}
		_, err := c.Invoke("settle")
		return err
	}, stop)
	if Judged(err) {
		wrong, ok := err.(*Mistake)
		if !ok {
			wrong = &Mistake{Text: "its top level failed: " + err.Error(), Line: 1, Column: 1}
		}
		wrong.Script = at
		return nil, wrong
	}
	if err != nil {
		return nil, err
	}
	return l, nil
}

// callScript returns the value if it is an integer. Other values are in the run's answer.
func callScript(c *wasm.Call, index int, s Signature, args []any) (any, error) {
	var encoded []byte
	for i, v := range args {
		n, ok := v.(int64)
		data := bytesOf(v)
		if !ok {
			n = int64(len(data))
		}
		encoded = append(binary.LittleEndian.AppendUint64(append(encoded, s.Params[i][0]), uint64(n)), data...)
	}
	stack, err := pass(c, []uint64{uint64(index)}, encoded)
	if err == nil {
		_, err = c.Invoke("call", append(stack, uint64(s.Returns[0]))...)
	}
	if got := c.Env.(*answer).bytes; err == nil && got != nil && s.Returns == integer {
		return int64(binary.LittleEndian.Uint64(got)), nil
	}
	return nil, err
}
