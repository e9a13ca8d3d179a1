package sqltext

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// statementEnds returns the offsets after the outer statements of a text that begins at an offset.
func statementEnds(text string, offset int) (ends []int) {
	ed := NewEditor("", text)
	for i := 0; i < len(ed.Tokens); {
		i = ed.End(i)
		ends = append(ends, offset+ed.Tokens[i-1].End)
	}
	return ends
}

func TestSectionsKeepTheStatementsOfAnyText(t *testing.T) {
	pieces := []string{"; CREATE TABLE t ", ";create unique index \"I\" ", "; CREATE ACTION a() AS BEGIN ", "END", ";", ";", " ", "\n", "x", "'", "';'", `"`, "`", "[", "]",
		"-", "--", "/*", "*/", "1e", ":a(", ")", "::", "SCRIPT AS $$", "$$"}
	random := rand.New(rand.NewPCG(1, 1))
	for range 5000 {
		source := ""
		for range random.IntN(12) {
			source += pieces[random.IntN(len(pieces))]
		}

		var joined strings.Builder
		var ends []int
		for _, s := range Sections(source) {
			joined.WriteString(s.Text)
			own := statementEnds(s.Text, s.Start)
			ends = append(ends, own...)
			if s.Kind == "" {
				continue
			}
			ed := NewEditor("", s.Text)
			d := ed.Declarations()[0]
			if d.Kind != s.Kind || d.Name != s.Name || ed.Tokens[d.At].End != s.NameEnd || !slices.Equal(own, []int{s.Start + s.End}) {
				t.Fatalf("%q has the section %+v, which declares %+v", source, s, d)
			}
		}
		if want := statementEnds(source, 0); joined.String() != source || !slices.Equal(ends, want) {
			t.Fatalf("%q: the statements of the sections end at %v, want %v", source, ends, want)
		}
	}
}
