package sqlcontract

import (
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// parameter returns the parameter of the signed text for token i: ?, ?2, $2, :name, @name or $name. A value that every action
// knows, such as @caller, stays as it is unless an argument has its name.
func (w *typedText) parameter(i int) (string, error) {
	typed := aergosql.Fold(w.Val(i))
	if name, ok := w.names[typed]; ok && typed != "?" {
		return name, nil
	}
	k := slices.IndexFunc(w.given, func(v any) bool {
		n, named := v.(Named)
		return named && aergosql.Fold(n.Name) == typed[1:]
	})
	if slices.Contains(contexts, typed) {
		if k < 0 {
			return typed, nil
		}
		if w.hasParameter(":"+typed[1:]) || w.hasParameter("$"+typed[1:]) {
			return "", w.Fail(fault.ArgumentMismatch, w.Offset(i), "give the argument another name", "%s may mean the argument %s or the value of the system", typed, typed[1:])
		}
	}
	position, err := strconv.Atoi(typed[1:])
	if err != nil { // as in SQLite, ? and a name take the position after the highest one so far
		position = w.place + 1
	}
	w.place = max(w.place, position)
	if k < 0 && (err == nil || typed == "?") && position >= 1 && position <= len(w.given) {
		if _, named := w.given[position-1].(Named); !named {
			k = position - 1
		}
	}
	if k < 0 {
		return "", w.Fail(fault.ArgumentMismatch, w.Offset(i), "", "the parameter %s has no value", typed)
	}
	v := w.given[k]
	if n, named := v.(Named); named {
		v = n.Value
	}
	w.used[k] = true
	w.names[typed] = ":" + w.next(fromGo(v, "INTEGER"))
	return w.names[typed], nil
}

func (w *typedText) hasParameter(name string) bool {
	return slices.ContainsFunc(w.Tokens, func(t aergosql.Token) bool {
		return t.Kind == aergosql.Variable && aergosql.Fold(w.Text[t.Start:t.End]) == name
	})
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

// allUsed fails if no parameter has taken some argument.
func (w *typedText) allUsed() error {
	k := slices.Index(w.used, false)
	if k < 0 {
		return nil
	}
	if n, named := w.given[k].(Named); named {
		return fault.New(fault.ArgumentMismatch, "", "no parameter of the statement takes the argument %s, or it is given twice", n.Name)
	}
	return fault.New(fault.ArgumentMismatch, "", "the statement got %d values, but has no parameter for value %d", len(w.given), k+1)
}
