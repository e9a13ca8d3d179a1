package function

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"reflect"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/wasm"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// script loads a source that defines f of one text, and returns a function that calls it.
func script(t *testing.T, dialect int, returns, source string) func(string) (any, uint64, error) {
	t.Helper()
	tier.Slow(t)
	m, err := interpreted[dialect]()
	if err != nil {
		t.Fatal(err)
	}
	f := signature("f", returns, "TEXT")
	l, err := startScripts(m, []Script{{f, source}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return func(text string) (any, uint64, error) { return l.Call(f, []any{text}, wasm.Budget{Steps: 50_000_000}) }
}

func TestStringsCountAsInPython(t *testing.T) {
	tier.Needs(t, "python3")
	const both = `
def facts(s, letters, codes):
    n, places = len(s), [None, -3, 2, 99]
    spans = [(a, b) for a in places for b in places]
    part = s[n // 2:][:2] or "é"
    return {
        "len": [n, len(letters), [len(s[i:]) for i in range(n)]],
        "index": [s[i] + s[-1 - i] + letters[i] for i in range(n)],
        "elems": [list(letters), list(codes), [codes[i] for i in range(n)]],
        "slice": [s[a:b:step] for a, b in spans for step in [1, -2]] + [s[::-1], s[::3]],
        "find": [[m(part, a, b) for m in [s.find, s.rfind, s.count, s.startswith, s.endswith]] for a, b in spans],
        "index of": [(s + part).index(part), (s + part).rindex(part)],
        "case": [s[:1].upper() + s[1:].lower(), s.title(), s.title().istitle()],
        "parts": [s.replace("", "-"), s.strip(s[:1]), s.partition(part), s.count("")],
    }
`
	f := script(t, 2, "TEXT", both+"def f(s): return json.encode(facts(s, s.elems(), s.elem_ords()))")
	for _, text := range []string{"", "banana", "østergård", "서울a서울", "😀ж€e\u0301 😀ж€\ufffd𝄞𝄞𝄞 żółć!"} {
		python := exec.Command("python3", "-c", both+"import json, sys\ns = sys.stdin.buffer.read().decode()\nprint(json.dumps(facts(s, s, [ord(c) for c in s])))")
		python.Stdin = strings.NewReader(text)
		judged, err := python.Output()
		var got, want map[string]any
		if err != nil || json.Unmarshal(judged, &want) != nil {
			t.Fatalf("Python: %s, %v", judged, err)
		}
		v, _, err := f(text)
		if err != nil || json.Unmarshal(bytesOf(v), &got) != nil {
			t.Fatalf("%q: %v, %v", text, v, err)
		}
		for fact := range want {
			if !reflect.DeepEqual(got[fact], want[fact]) {
				t.Errorf("%s of %q: %v, but Python has %v", fact, text, got[fact], want[fact])
			}
		}
	}
}

func TestAnIndexInALoopCostsTheSameInALongText(t *testing.T) {
	f := script(t, 2, integer, "def f(s): return len([s[-i] for i in range(1, 200)])")
	_, short, err1 := f(strings.Repeat("ü", 200))
	_, long, err2 := f(strings.Repeat("ü", 20_000))
	if err1 != nil || err2 != nil || long <= short || long > 2*short {
		t.Errorf("%d and %d steps: %v, %v", short, long, err1, err2)
	}
}

func TestAnOverflowShowsItsNumber(t *testing.T) {
	_, _, err := script(t, 2, integer, "def f(s): return int(s) * 2")("9223372036854775807")
	if fmt.Sprint(err) != "it returned the int 18446744073709551614 instead of an int of 64 bits" {
		t.Error(err)
	}
}

func TestCutCharacter(t *testing.T) {
	for _, c := range []struct {
		source string
		arg    any
		cut    bool
	}{
		{"s[0].upper()", "ø", true},
		{"s.upper()", "\ufffd", false},
		{`s or "\uFFFD"`, "", false},
		{"str(s)", []byte{0xff}, false},
	} {
		if CutCharacter(c.source, []any{c.arg}, "\ufffd") != c.cut || CutCharacter(c.source, []any{c.arg}, "Ø") {
			t.Errorf("%+v", c)
		}
	}
}
