package sqlsession

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// Span is the place of a statement in a script, from its first token to the end of its semicolon.
type Span struct{ Start, End int }

// Split returns the complete statements of a script, without empty ones. rest is the offset after the last semicolon that ends a
// statement. What follows it may be blank, or a last statement without a semicolon.
func Split(script string) (complete []Span, rest int) {
	var splitter aergosql.Splitter
	start := -1
	for _, t := range aergosql.Split(script) {
		switch ends := splitter.Ends(script[t.Start:t.End]); {
		case ends:
			if start >= 0 {
				complete = append(complete, Span{start, t.End})
			}
			start, rest = -1, t.End
		case start < 0:
			start = t.Start
		}
	}
	return complete, rest
}

// statementsOf returns all statements of a script.
func statementsOf(script string) []Span {
	if !strings.Contains(script, ";") {
		return []Span{{0, len(script)}}
	}
	spans, rest := Split(script)
	if len(aergosql.Split(script[rest:])) > 0 {
		spans = append(spans, Span{rest, len(script)})
	}
	return spans
}

// ParseScript parses all statements of a script. Neighbouring statements that read or write rows become one Write if one of them
// writes, so that they are signed as one call and share the script's arguments.
func ParseScript(script string) ([]Statement, error) {
	spans := statementsOf(script)
	if len(spans) <= 1 {
		st, err := Parse(script)
		return []Statement{st}, err
	}
	var list []Statement
	start := 0 // of the last statement in list
	for _, span := range spans {
		st, err := Parse(script[span.Start:span.End])
		if err != nil {
			return nil, err
		}
		if len(list) == 0 || !st.Kind.HasData() || !list[len(list)-1].Kind.HasData() {
			list, start = append(list, st), span.Start
			continue
		}
		last := &list[len(list)-1]
		if last.Text = script[start:span.End]; st.Kind != Query || last.Kind != Query {
			last.Kind, last.several, last.steps = Write, true, last.steps || st.steps
		}
	}
	return list, nil
}
