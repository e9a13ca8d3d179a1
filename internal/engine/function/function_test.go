package function

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/engine/wasm"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// interpreted has the interpreters by dialect. They are ready much sooner than machine code.
var interpreted = map[int]func() (*wasm.Module, error){1: interpret(1), 2: interpret(2)}

func interpret(dialect int) func() (*wasm.Module, error) {
	return sync.OnceValues(func() (*wasm.Module, error) { return InterpreterOf(dialect).compile(wasm.Options{Interpret: true}) })
}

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
	checkVectors(t, 1, "testdata/vectors.txt")
	checkVectors(t, 2, "testdata/vectors2.txt")
}

func checkVectors(t *testing.T, dialect int, file string) {
	in := InterpreterOf(dialect)
	var list []Script
	for _, s := range scripts {
		list = append(list, s.Script)
	}
	engines := []func() (*wasm.Module, error){interpreted[dialect]}
	if os.Getenv("AERGO_SOAK") != "" {
		engines = append(engines, in.shared)
	}
	for i, engine := range engines {
		m, err := engine()
		if err != nil {
			t.Fatal(err)
		}
		l, err := startScripts(m, list, nil)
		if err != nil {
			t.Fatal(err)
		}
		got := fmt.Sprintf("%s starts in %d steps with %d bytes\n", in.hash, l.Steps(), l.image.Size())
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
	if page, err := os.ReadFile("../../../docs/reference/functions.md"); err != nil || !strings.Contains(string(page), in.hash) {
		t.Errorf("the reference does not name the interpreter: %v", err)
	}
}

func TestMistakesInScripts(t *testing.T) {
	tier.Slow(t)
	m, err := interpreted[1]()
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
		_, err := startScripts(m, []Script{scripts[1].Script, {signature("f", integer, integer), source}}, nil)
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
	if _, err := Module(hash, func() ([]byte, error) { return nil, gone }, time.Time{}); err != gone || Judged(err) {
		t.Fatalf("without the code: %v", err)
	}
	l, err := Module(hash, func() ([]byte, error) { return code, nil }, time.Time{})
	if err != nil {
		t.Fatal(err)
	}
	if again, err := Module(hash, nil, time.Time{}); again != l || err != nil {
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
		_, _ = c.get(key{hash: [32]byte{name}}, time.Time{}, func(func() error) (*Library, error) {
			loads += string(name)
			return &Library{}, nil
		})
	}
	if loads != "abcb" {
		t.Errorf("loaded %s", loads)
	}
}

// TestCacheCountsIdleInstances lets calls overlap, so that a library keeps three instances.
func TestCacheCountsIdleInstances(t *testing.T) {
	c := cache{room: 3 * leastSize, entries: map[key]*entry{}}
	get := func(name byte) *Library {
		l, err := c.get(key{hash: [32]byte{name}}, time.Time{}, func(func() error) (*Library, error) {
			m, err := wasm.Compile([]byte("\x00asm\x01\x00\x00\x00"), wasm.Options{})
			if err != nil {
				return nil, err
			}
			image, err := m.Start(nil)
			return &Library{image: image}, err
		})
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	busy := get('a')
	get('b')
	var overlap func(int)
	overlap = func(n int) {
		if n > 0 {
			_, _ = busy.image.Run(plenty, func(*wasm.Call) error { overlap(n - 1); return nil })
		}
	}
	overlap(3)
	if get('b'); len(c.entries) != 1 {
		t.Errorf("%d entries", len(c.entries))
	}
}

func TestDeadlines(t *testing.T) {
	c := cache{room: 1 << 30, entries: map[key]*entry{}}
	get := func(name byte, patience time.Duration, load loader) error {
		_, err := c.get(key{hash: [32]byte{name}}, time.Now().Add(patience), load)
		return err
	}
	quick := func(func() error) (*Library, error) { return &Library{}, nil }
	if err := get('a', time.Hour, quick); err != nil {
		t.Fatal(err)
	}
	compiled := make(chan struct{})
	for name := byte('b'); len(slots) < cap(slots); name++ {
		if err := get(name, 10*time.Millisecond, func(func() error) (*Library, error) { <-compiled; return &Library{}, nil }); err != ErrLate {
			t.Fatalf("while compiling: %v", err)
		}
	}
	if err := get('a', time.Minute, nil); err != nil {
		t.Errorf("a loaded library waited for a slot: %v", err)
	}
	close(compiled)

	// The start of this module is an endless loop. The deadline passes while it is read.
	const endless = "\x00asm\x01\x00\x00\x00\x01\x04\x01\x60\x00\x00\x03\x02\x01\x00\x08\x01\x00\x0a\x09\x01\x07\x00\x03\x40\x0c\x00\x0b\x0b"
	hash, late, reading := sha256.Sum256([]byte(t.TempDir())), make(chan struct{}), make(chan struct{}, 1)
	for patience := 10 * time.Millisecond; len(reading) == 0; patience *= 2 {
		read := func() ([]byte, error) { reading <- struct{}{}; <-late; return []byte(endless), nil }
		if _, err := Module(hash, read, time.Now().Add(patience)); err != ErrLate {
			t.Fatal(err)
		}
	}
	close(late)
	<-reading
	again := errors.New("it is read again")
	if _, err := Module(hash, func() ([]byte, error) { return nil, again }, time.Time{}); err != again {
		t.Errorf("the start was not stopped: %v", err)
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
