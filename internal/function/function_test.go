package function

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/aergo-git/aergo-git/internal/wasm"
)

// interpreted is ready much sooner than machine code.
var interpreted = sync.OnceValues(func() (*wasm.Module, error) { return compileInterpreter(wasm.Options{Interpret: true}) })

var plenty = wasm.Budget{Steps: 20_000_000}

func signature(name, returns string, params ...string) Signature {
	return Signature{name, params, returns}
}

// scripts are the scripts of TestGoldenVectors, with the arguments of their calls.
var scripts = []struct {
	Script
	calls [][]any
}{
	{Script{signature("fare", integer, integer, integer), `
RATES = [3, 5]
def fare(kg, km):
    if kg > 30:
        fail("too heavy:", kg)
    price = 500
    for i in range(kg):
        price += (km * RATES[i % 2] + i) // 100
    return price * kg // kg
`}, [][]any{{int64(12), int64(340)}, {int64(12), int64(340)}, {int64(31), int64(1)}, {int64(0), int64(0)}, {int64(30), int64(1) << 62}}},
	{Script{signature("shout", "TEXT", "TEXT"), "def shout(s):\n  return s.upper() if s != 'null' else None"}, [][]any{{"köln"}, {""}, {"null"}}},
	{Script{signature("twice", blob, blob), "def twice(b): return b + b"}, [][]any{{[]byte{0, 255}}, {[]byte{}}}},
	{Script{signature("odd", integer, integer), "def odd(n): return n % 2 == 1"}, [][]any{{int64(-3)}, {int64(4)}}},
	{Script{signature("attempt", "TEXT", "TEXT"), `
SEEN = []
def deep(n): return deep(n + 1)
def spin():
    while True: pass
def attempt(what):
    return str({
        "remember": lambda: SEEN.append(1),
        "recurse": lambda: deep(0),
        "loop": spin,
        "grow": lambda: len("a" * 100000000),
        "order": lambda: [list(set(["b", "a", "c"])), hash("a"), json.encode({"b": 1, "a": [None]})],
        "floats": lambda: [math.sqrt(2), math.pow(1.1, 2.5), float("inf") - float("inf"), 0.1 * 3 - 0.3],
        "print": lambda: print("x"),
    }[what]())
`}, [][]any{{"remember"}, {"recurse"}, {"loop"}, {"grow"}, {"order"}, {"floats"}, {"print"}}},
}

// TestGoldenVectors holds the answers and steps of scripts equal on every processor (make cross). AERGO_SOAK compares wazero's two
// engines. UPDATE=1 writes the file, which is right only for a new engine.
func TestGoldenVectors(t *testing.T) {
	const file = "testdata/vectors.txt"
	var list []Script
	for _, s := range scripts {
		list = append(list, s.Script)
	}
	engines := []func() (*wasm.Module, error){interpreted}
	if os.Getenv("AERGO_SOAK") != "" {
		engines = append(engines, sharedInterpreter)
	}
	for i, engine := range engines {
		m, err := engine()
		if err != nil {
			t.Fatal(err)
		}
		l, err := startScripts(m, list)
		if err != nil {
			t.Fatal(err)
		}
		got := fmt.Sprintf("%s starts in %d steps with %d bytes\n", InterpreterHash, l.Steps(), l.image.Size())
		for _, s := range scripts {
			for _, args := range s.calls {
				v, steps, err := l.Call(s.Signature, args, wasm.Budget{Steps: 3_000_000})
				if got += fmt.Sprintf("%s%v in %d steps: ", s.Name, args, steps); err == nil {
					got += fmt.Sprintf("%#v\n", v)
				} else if got += fmt.Sprintf("%#v\n", err); !Judged(err) {
					t.Errorf("%s%v: %v", s.Name, args, err)
				}
			}
		}
		if os.Getenv("UPDATE") != "" && i == 0 {
			if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if want, err := os.ReadFile(file); err != nil || got != string(want) {
			t.Errorf("engine %d differs from %s (%v):\n%s", i, file, err, got)
		}
	}
	if page, err := os.ReadFile("../../docs/reference/functions.md"); err != nil || !strings.Contains(string(page), InterpreterHash) {
		t.Errorf("the reference does not name the interpreter: %v", err)
	}
}

func TestMistakesInScripts(t *testing.T) {
	m, err := interpreted()
	if err != nil {
		t.Fatal(err)
	}
	for source, want := range map[string]string{
		"\ndef f(x):\n  return y":         "1:3:10 undefined: y",
		"def f(x:\n":                      "1:1:9 got ':', want ')'",
		"def g(x): pass":                  "1:1:1 it has no def f",
		"\ndef f(x, y): pass":             "1:2:1 def f has 2 parameters, but CREATE FUNCTION declares 1",
		"load('a', 'b')\ndef f(x): pass":  "1:1:1 load not implemented by this application",
		"fail('never')\ndef f(x): return": "1:1:1 its top level failed: never",
	} {
		_, err := startScripts(m, []Script{scripts[1].Script, {signature("f", integer, integer), source}})
		if m := (*Mistake)(nil); !errors.As(err, &m) || fmt.Sprintf("%d:%d:%d %s", m.Script, m.Line, m.Column, m.Text) != want {
			t.Errorf("%q: %#v", source, err)
		}
	}
}

func TestModule(t *testing.T) {
	code, err := os.ReadFile("testdata/sample.wasm")
	if err != nil {
		t.Fatal(err)
	}
	hash, gone := sha256.Sum256(append(code, t.TempDir()...)), errors.New("the disk is gone")
	if _, err := Module(hash, func() ([]byte, error) { return nil, gone }); err != gone || Judged(err) {
		t.Fatalf("without the code: %v", err)
	}
	l, err := Module(hash, func() ([]byte, error) { return code, nil })
	if err != nil {
		t.Fatal(err)
	}
	if again, err := Module(hash, nil); again != l || err != nil {
		t.Errorf("it was loaded again: %v", err)
	}
	for want, s := range map[string]Signature{
		"it exports no function price": signature("price", integer),
		"it exports fare as (i64 i64 -> i64), but the declaration needs (i32 i32 i64 ->)": signature("fare", blob, "FILE", integer),
	} {
		if err := l.Check(s); !Judged(err) || err.Error() != want {
			t.Errorf("%v, want %s", err, want)
		}
	}
	if v, _, err := l.Call(signature("joined", blob, blob, "TEXT"), []any{[]byte{0}, "é"}, plenty); err != nil || fmt.Sprintf("%#v", v) != "[]byte{0x0, 0xc3, 0xa9}" {
		t.Errorf("%#v, %v", v, err)
	}
	for range 2 {
		if v, _, err := l.Call(signature("calls", integer), nil, plenty); v != int64(1) || err != nil {
			t.Errorf("a call saw an earlier one: %v, %v", v, err)
		}
	}
}

func TestCacheDropsTheOldest(t *testing.T) {
	c, loads := cache{room: 2 * leastSize, entries: map[key]*entry{}}, ""
	for _, name := range []byte("abacab") {
		_, _ = c.get(key{hash: [32]byte{name}}, func() (*Library, error) {
			loads += string(name)
			return &Library{}, nil
		})
	}
	if loads != "abcb" {
		t.Errorf("loaded %s", loads)
	}
}

func TestMessage(t *testing.T) {
	for text, want := range map[string]string{
		"\npanic: no\n\ngoroutine 1\n": "panic: no",
		"a\nb\x1b[2J\x00\xff\n":        "a b [2J \ufffd",
		strings.Repeat("é", 300):       strings.Repeat("é", maxMessage),
	} {
		if got := message(text); got != want {
			t.Errorf("%q gives %q", text, got)
		}
	}
}
