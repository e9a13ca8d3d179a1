package query

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/goarg"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// bind gives each parameter exactly one value.
func (s *statement) bind(args []any) error {
	wrong := func() error {
		next := "Give one value for each parameter."
		for at := 1; at <= s.ParamCount(); at++ {
			if name := s.ParamName(at); strings.HasPrefix(name, "@") {
				next = "In a query, " + name + " is a parameter, so give it a value. Only actions and writes have system values."
			}
		}
		return fault.New(fault.ArgumentMismatch, next, "the query has %d parameters, but got %d values", s.ParamCount(), len(args))
	}
	if len(args) != s.ParamCount() {
		return wrong()
	}
	bound := make([]bool, len(args)+1)
	for i, v := range args {
		at := cmp.Or(s.places[i+1], i+1)
		if named, ok := v.(ir.Named); ok {
			v, at = named.Value, 0
			for _, sigil := range []string{":", "@", "$"} {
				at = max(at, s.ParamIndex(sigil+named.Name))
			}
			if at == 0 {
				return fault.New(fault.ArgumentMismatch, "", "the query has no parameter :%s", named.Name)
			}
		}
		if bound[at] {
			return wrong()
		}
		bound[at] = true
		if goarg.IsNilSlice(v) {
			v = ir.NilSlice(s.notNull.HasNumber(at))
		}
		if err := s.Bind(at, queryArgument(v, s.params[at])); err != nil {
			return queryError("", err)
		}
	}
	return nil
}

// numberedParameters maps the numbers of parameters such as $2 to their places in a query. To SQLite $2 is a name, so its place is
// that of its first use.
func numberedParameters(st *sqlite.Stmt) map[int]int {
	places := map[int]int{}
	for at := 1; at <= st.ParamCount(); at++ {
		if name := st.ParamName(at); name != "" {
			if n, err := strconv.Atoi(name[1:]); err == nil {
				places[n] = at
			}
		}
	}
	return places
}
