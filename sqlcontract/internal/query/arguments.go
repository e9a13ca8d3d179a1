package query

import (
	"cmp"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// bindQuery gives each parameter exactly one value. types has the extended types that the binder has given to parameters.
func bindQuery(st *sqlite.Stmt, args []any, types map[int]sqltype.Type) error {
	wrong := fault.New(fault.ArgumentMismatch, "Give one value for each parameter.", "the query has %d parameters, but got %d values", st.ParamCount(), len(args))
	if len(args) != st.ParamCount() {
		return wrong
	}
	bound := make([]bool, len(args)+1)
	numbered := numberedParameters(st)
	for i, v := range args {
		at := cmp.Or(numbered[i+1], i+1)
		if named, ok := v.(ir.Named); ok {
			v, at = named.Value, 0
			for _, sigil := range []string{":", "@", "$"} {
				at = max(at, st.ParamIndex(sigil+named.Name))
			}
			if at == 0 {
				return fault.New(fault.ArgumentMismatch, "", "the query has no parameter :%s", named.Name)
			}
		}
		if bound[at] {
			return wrong
		}
		bound[at] = true
		if err := st.Bind(at, queryArgument(v, types[at])); err != nil {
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
