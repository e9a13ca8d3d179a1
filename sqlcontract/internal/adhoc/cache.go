package adhoc

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Cache remembers rewritten statements, for a program that repeats them with other values. It is valid while no contract changes. The zero value
// is empty.
type Cache struct{ known map[cacheKey]rewritten }

type cacheKey struct {
	sql, types string
	once       bool
}

type rewritten struct {
	Typed
	sources  map[string]int // for each parameter that takes an argument: its position
	err      error
	literals []literal
}

// literal is a number or a text of a statement, and the parameter that has replaced it or "".
type literal struct{ text, parameter string }

// shapeOf returns a statement with a mark in the place of each number and text, and these tokens.
func shapeOf(sql string) (string, []aergosql.Token) {
	literals := slices.DeleteFunc(aergosql.Lex(sql), func(t aergosql.Token) bool {
		return t.Kind != aergosql.Integer && t.Kind != aergosql.Float && t.Kind != aergosql.String
	})
	shape, at := make([]byte, 0, len(sql)+2*len(literals)), 0
	for _, t := range literals {
		shape, at = append(append(shape, sql[at:t.Start]...), '\'', byte(t.Kind), '\''), t.End
	}
	return string(append(shape, sql[at:]...)), literals
}

// take gives r arguments of its own, with the literals of a statement of the same shape. It reports false if that needs another text.
func (r *rewritten) take(sql string, literals []aergosql.Token) bool {
	r.Args = maps.Clone(r.Args)
	for i, t := range literals {
		if was, text := r.literals[i], sql[t.Start:t.End]; text != was.text {
			v, ok := valueOf(text, t.Kind, r.Dialect)
			if !ok || was.parameter == "" || reflect.TypeOf(v) != reflect.TypeOf(r.Args[was.parameter]) || !utf8.ValidString(text) {
				return false
			}
			r.Args[was.parameter] = v
		}
	}
	return true
}

const (
	maxCached     = 256
	maxCachedText = 16 << 10
)

// Rewrite is the function Rewrite for the first statement of a call. For once, see ir.RunOnce.
func (c *Cache) Rewrite(state Catalog, once bool, sql string, args []any) (Typed, error) {
	types := make([]byte, len(args))
	for i, v := range args {
		switch v.(type) {
		case nil, int64, string, []byte: // these are their own cells
			types[i] = byte(ir.ParameterType(v))
		default:
			return newRewriter(state, sql, 0, args).rewrite(once)
		}
	}
	shape, literals := shapeOf(sql)
	key := cacheKey{shape, string(types), once}
	if r, ok := c.known[key]; ok && r.take(sql, literals) {
		for name, i := range r.sources {
			r.Args[name] = args[i]
		}
		return r.Typed, r.err
	}
	w := newRewriter(state, sql, 0, args)
	t, err := w.rewrite(once)
	if (err == nil || fault.Is(err, fault.NotDeterministic) && t.Args != nil) && len(sql) <= maxCachedText && w.open == nil && !t.Acts { // the accounts of a CALL are checked each time
		if c.known == nil || len(c.known) == maxCached {
			c.known = map[cacheKey]rewritten{}
		}
		c.known[key] = rewritten{t, w.sources, err, slicesx.Map(literals, func(t aergosql.Token) literal { return literal{sql[t.Start:t.End], w.replaced[t.Start]} })}
	}
	return t, err
}

// Join returns statements of one contract as one call. Each has numbered its parameters from 1.
func Join(list []Typed) Typed {
	all := Typed{Args: map[string]any{}}
	var texts []string
	for _, t := range list {
		var text strings.Builder
		before, at := len(all.Args), 0
		for _, token := range aergosql.Split(t.Text) {
			if v, is := t.Args[t.Text[token.Start+1:token.End]]; is && token.Kind == aergosql.Variable {
				n, _ := strconv.Atoi(t.Text[token.Start+len(":p") : token.End]) // see rewriter.next
				name := fmt.Sprint("p", before+n)
				text.WriteString(t.Text[at:token.Start+1] + name)
				all.Args[name], at = v, token.End
			}
		}
		all.Contract, all.Writes, texts = t.Contract, all.Writes || t.Writes, append(texts, text.String()+t.Text[at:])
	}
	all.Text = strings.Join(texts, "\n")
	return all
}
