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
	"strings"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/wasm"
)

// An Interpreter is the module that runs the scripts of one dialect. The folder starlark has its source.
type Interpreter struct {
	hash   string // SHA-256 of the module. The module decides results and gas, so this is a part of the dialect
	packed []byte

	mu     sync.Mutex
	module *wasm.Module // compiled when the first script needs it
}

var (
	//go:embed starlark.wasm.gz
	packed1 []byte
	//go:embed starlark2.wasm.gz
	packed2 []byte

	interpreters = [...]Interpreter{
		{hash: "cb09062e93aa96724b695c78c1a538ee25c9adddcdfe0cc8d4b42e67055e66ef", packed: packed1},
		{hash: "d950c01f5777d8bc9201f14dfe502def21a61a77ce84841bfcbf3dd20a0a643e", packed: packed2},
	}
)

// InterpreterOf returns the interpreter of a dialect. Strings count bytes in dialect 1, and characters in dialect 2.
func InterpreterOf(dialect int) *Interpreter { return &interpreters[dialect-1] }

// Code returns the module.
func (in *Interpreter) Code() ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(in.packed))
	if err != nil {
		return nil, err
	}
	code, err := io.ReadAll(r)
	if err == nil && fmt.Sprintf("%x", sha256.Sum256(code)) != in.hash {
		err = fmt.Errorf("this program was built with another interpreter of scripts than %s", in.hash)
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

func (in *Interpreter) shared() (_ *wasm.Module, err error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.module == nil {
		in.module, err = in.compile(wasm.Options{Cache: wasm.CacheDir()})
	}
	return in.module, err
}

func (in *Interpreter) compile(o wasm.Options) (m *wasm.Module, err error) {
	o.Host, o.Trusted = scriptHost, true
	code, err := in.Code()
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
func (in *Interpreter) Scripts(list []Script, until time.Time) (*Library, error) {
	sum := sha256.New()
	for _, s := range list {
		fmt.Fprintf(sum, "%s %d %d %s", s.Name, len(s.Params), len(s.Source), s.Source)
	}
	return loaded.get(key{hash: [32]byte(sum.Sum(nil)), interpreter: in}, until, func(stop func() error) (*Library, error) {
		m, err := in.shared()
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

// CutCharacter tells whether the result of a script of dialect 1 has the remains of a character that was cut between its bytes.
// Methods such as upper turn those into U+FFFD, so that is the sign, unless the source or an argument can explain it.
func CutCharacter(source string, args []any, result any) bool {
	if text, _ := result.(string); !strings.Contains(text, "\ufffd") {
		return false
	}
	return !slices.ContainsFunc(append([]any{source}, args...), func(input any) bool {
		_, isBlob := input.([]byte)
		text := unicode15.ToLower(fmt.Sprint(input))
		return isBlob || strings.Contains(text, "\ufffd") || strings.Contains(text, "fffd") || strings.Contains(text, "65533")
	})
}
