package adhoc

import (
	"reflect"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/goarg"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Cache remembers rewritten statements, for programs that repeat them with other values. An entry holds for every state in which the statement names a
// contract with the same code. The zero value is empty. It is safe for concurrent use.
type Cache struct {
	mu    sync.Mutex
	known map[cacheKey]*template
	bytes int // of the statements
}

// Limits of a Cache, in bytes of statements. A full cache is emptied.
const (
	maxCached     = 1 << 20
	maxCachedText = 128 << 10
)

type cacheKey struct {
	shape, types string
	once         bool
}

// template is a rewritten statement without the values of its parameters.
type template struct {
	Typed
	table    string         // by which the contract was found; "" if the statement names the contract
	dialect  int            // of the statement
	sources  map[string]int // for each parameter that takes an argument: its position
	literals []literal
	err      error // nil or ErrNotDeterministic
}

// literal is a constant of a statement. Either a parameter of some type has replaced it, or its text has stayed.
type literal struct {
	parameter string
	typ       any // a reflect.Type, which would lead to generic types; see package opaque
	text      string
}

// ErrNotDeterministic is what a Cache remembers of such a refusal, whose own text may quote the values of another client. The function Rewrite explains it.
var ErrNotDeterministic error = fault.New(fault.NotDeterministic, "", "the statement is not deterministic")

// Rewrite is the function Rewrite for the first statement of a call. For once, see ir.RunOnce.
func (c *Cache) Rewrite(state Catalog, once bool, sql string, args []any) (Typed, error) {
	args, err := ir.CopyArguments(args)
	if err != nil {
		return Typed{}, err
	}

	types, basic := typesOf(args)
	if !basic || len(sql) > maxCachedText {
		return newRewriter(state, sql, 0, args).rewrite(once)
	}
	shape, literals := shapeOf(sql)
	key := cacheKey{shape, types, once}
	if known := c.get(key); known != nil && known.holdsIn(state) {
		if t, ok := known.fill(sql, literals, args); ok {
			return t, known.err
		}
	}
	w := newRewriter(state, sql, 0, args)
	t, err := w.rewrite(once)
	if made := w.template(t, err, literals); made != nil {
		c.put(key, made, len(sql)+len(t.Text))
	}
	return t, err
}

// Clear empties the cache.
func (c *Cache) Clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.known = nil
}

func (c *Cache) get(key cacheKey) *template {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.known[key]
}

func (c *Cache) put(key cacheKey, t *template, bytes int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.bytes += bytes; c.known == nil || c.bytes > maxCached {
		c.known, c.bytes = map[cacheKey]*template{}, bytes
	}
	c.known[key] = t
}

// typesOf returns a byte for the type of each argument. basic is false unless all arguments are their own cells.
func typesOf(args []any) (_ string, basic bool) {
	types := make([]byte, len(args))
	for i, v := range args {
		if !wire.Basic(v) || goarg.IsNilSlice(v) {
			return "", false
		}
		types[i] = byte(ir.ParameterType(v))
	}
	return string(types), true
}

// shapeOf returns a statement with a mark in the place of each literal, and these tokens.
func shapeOf(sql string) (string, []aergosql.Token) {
	literals := make([]aergosql.Token, 0, strings.Count(sql, ",")+2) // enough for a list of values
	for t := range aergosql.Scan(sql) {
		if t.Kind == aergosql.Integer || t.Kind == aergosql.Float || t.Kind == aergosql.String || t.Kind == aergosql.Blob {
			literals = append(literals, t)
		}
	}
	shape, at := make([]byte, 0, len(sql)+2*len(literals)), 0
	for _, t := range literals {
		shape, at = append(append(shape, sql[at:t.Start]...), '\'', byte(t.Kind), '\''), t.End
	}
	return string(append(shape, sql[at:]...)), literals
}

// template returns the template for the result of rewrite, or nil if the statement must be rewritten each time.
func (w *rewriter) template(t Typed, err error, literals []aergosql.Token) *template {
	if fault.Is(err, fault.NotDeterministic) && t.Args != nil && !ir.CompilationOf(w.contract).Once &&
		slices.Contains([]string{"SELECT", "INSERT", "REPLACE", "UPDATE", "DELETE"}, aergosql.Verb(w.Val)) {
		err = ErrNotDeterministic
	} else if err != nil || t.Acts { // the accounts of a CALL are checked each time
		return nil
	}
	made := &template{Typed: t, table: strings.Clone(w.table), dialect: w.dialect, sources: w.sources, err: err}
	made.Args, made.Types = nil, slices.Clone(t.Types)
	made.literals = slicesx.Map(literals, func(l aergosql.Token) literal {
		if name := w.replaced[l.Start]; name != "" {
			return literal{parameter: name, typ: reflect.TypeOf(t.Args[name])}
		}
		return literal{text: strings.Clone(w.Text[l.Start:l.End])}
	})
	return made
}

// holdsIn reports whether the statement names the same code in a state.
func (p *template) holdsIn(state Catalog) bool {
	if p.table != "" {
		if name, err := state.ContractOfTable(p.table); err != nil || name != p.Contract {
			return false
		}
	}
	c, _, err := state.Contract(p.Contract)
	return err == nil && c != nil && c.Code == p.Code
}

// fill returns the template with the values of a statement of its shape. It reports false if they need another text.
func (p *template) fill(sql string, literals []aergosql.Token, args []any) (Typed, bool) {
	t := p.Typed
	if len(literals) != len(p.literals) {
		return t, false
	}
	t.Args, t.Types = make(map[string]any, len(literals)+len(p.sources)), slices.Clone(t.Types)
	for i, l := range literals {
		was, text := p.literals[i], sql[l.Start:l.End]
		if text == was.text {
			continue
		}
		v, ok := valueOf(text, l.Kind, p.dialect)
		if !ok || reflect.TypeOf(v) != was.typ || !utf8.ValidString(text) {
			return t, false
		}
		t.Args[was.parameter] = v
	}
	for name, i := range p.sources {
		t.Args[name] = args[i]
	}
	return t, true
}
