package main

import (
	"strings"
	"testing"
)

const passing = `
{"Action":"output","Package":"m/a","Test":"TestGood","Output":"chatter\n"}
{"Action":"pass","Package":"m/a","Test":"TestGood/part"}
{"Action":"pass","Package":"m/a","Test":"TestGood"}
{"Action":"output","Package":"m/a","Test":"TestLong","Output":"    make limits runs it\n"}
{"Action":"output","Package":"m/a","Test":"TestLong","Output":"--- SKIP: TestLong\n"}
{"Action":"skip","Package":"m/a","Test":"TestLong"}
{"Action":"pass","Package":"m/a"}`

const failing = `
{"Action":"output","Package":"m/b","Test":"TestBad/part","Output":"got 1, want 2\n"}
{"Action":"fail","Package":"m/b","Test":"TestBad/part"}
{"Action":"output","Package":"m/b","Test":"TestHangs","Output":"panic: test timed out\n"}
{"Action":"fail","Package":"m/b"}`

func TestTally(t *testing.T) {
	for name, c := range map[string]struct {
		input string
		fails bool
		shown []string
	}{
		"a skipped test is named":     {passing, false, []string{"a.TestLong: make limits runs it", "1 of 2 tests ran"}},
		"failures show their output":  {passing + failing, true, []string{"got 1, want 2", "test timed out"}},
		"an empty run fails":          {"", true, nil},
		"input that is cut off fails": {passing + `{"Action":`, true, nil},
	} {
		var out strings.Builder
		err := run(strings.NewReader(c.input), &out)
		if (err != nil) != c.fails || strings.Contains(out.String(), "chatter") {
			t.Errorf("%s: %v\n%s", name, err, &out)
		}
		for _, want := range c.shown {
			if !strings.Contains(out.String(), want) {
				t.Errorf("%s: %q is missing in\n%s", name, want, &out)
			}
		}
	}
}
