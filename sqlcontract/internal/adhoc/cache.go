package adhoc

import (
	"fmt"
	"maps"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Cache remembers rewritten statements, for a program that repeats them with other arguments. It is valid while no contract changes. The zero value
// is empty.
type Cache struct{ known map[cacheKey]rewritten }

type cacheKey struct {
	sql, types string
	once       bool
}

type rewritten struct {
	Typed
	sources map[string]int // for each parameter that takes an argument: its position
	err     error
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
	key := cacheKey{sql, string(types), once}
	if r, ok := c.known[key]; ok {
		r.Args = maps.Clone(r.Args)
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
		c.known[key] = rewritten{t, w.sources, err}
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
