package pgcatalog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// selectWord makes a query of an expression.
const selectWord = "SELECT "

// parseQuery returns nil unless a text is one query.
func parseQuery(sql string) *ast.SelectStmt {
	if list, err := pgsql.Parse(sql); err == nil && len(list) == 1 {
		return list[0].GetSelectStmt()
	}
	return nil
}

// parseExpression returns nil unless a text is one expression.
func parseExpression(sql string) *ast.Node {
	if list := parseQuery(selectWord + "(" + sql + "\n)").GetTargetList(); len(list) == 1 {
		return list[0].GetResTarget().Val
	}
	return nil
}

// reference is a place where a definition names a relation or an enum.
type reference struct {
	address
	offset int32
	bare   bool // it has no schema
}

// references returns those of a query that belongs to a schema, in the order of its text.
func (m *model) references(s *namespace, query string) (list []reference) {
	relation := func(schema, name string, offset int32) {
		if r := m.relation(cmp.Or(schema, s.Name), name); r != nil {
			list = append(list, reference{r.at(""), offset, schema == ""})
		}
	}
	_ = protorange.Range(parseQuery(query).ProtoReflect(), func(path protopath.Values) error {
		switch n := nodeOf(path.Index(-1).Value).(type) {
		case *ast.RangeVar:
			if n.Schemaname != "" || !isCommonTable(n.Relname, path.Values) {
				relation(n.Schemaname, n.Relname, n.Location)
			}
		case *ast.TypeName:
			if schema, name := pgsql.Qualified(n.Names); m.enum(cmp.Or(schema, s.Name), name) != nil {
				list = append(list, reference{typeAddress(m.enum(cmp.Or(schema, s.Name), name)), n.Location, schema == ""})
			}
		case *ast.FuncCall:
			if _, function := pgsql.Qualified(n.Funcname); function == "nextval" && len(n.Args) == 1 {
				text := cmp.Or(n.Args[0].GetTypeCast().GetArg(), n.Args[0]).GetAConst()
				if schema, name, err := m.splitName(text.GetSval().GetSval()); err == nil && query[text.Location] == '\'' {
					relation(schema, name, text.Location+1)
				}
			}
		}
		return nil
	})
	slices.SortFunc(list, func(a, b reference) int { return cmp.Compare(a.offset, b.offset) })
	return list
}

func nodeOf(v protoreflect.Value) any {
	if message, is := v.Interface().(protoreflect.Message); is {
		return message.Interface()
	}
	return nil
}

// isCommonTable reports whether WITH has defined a name at the end of a path through a syntax tree.
func isCommonTable(name string, path []protoreflect.Value) bool {
	for _, step := range path {
		query, _ := nodeOf(step).(*ast.SelectStmt)
		for _, n := range query.GetWithClause().GetCtes() {
			if !query.WithClause.Recursive && slices.ContainsFunc(path, func(v protoreflect.Value) bool { return nodeOf(v) == n }) {
				break
			} else if n.GetCommonTableExpr().Ctename == name {
				return true
			}
		}
	}
	return false
}

// named returns each object that a query names.
func (m *model) named(s *namespace, query string) (list []address) {
	for _, r := range m.references(s, query) {
		if !slices.Contains(list, r.address) {
			list = append(list, r.address)
		}
	}
	return list
}

// qualify adds the schema to the names in a query that the search path would not find.
func (m *model) qualify(s *namespace, query string) string {
	var out strings.Builder
	var done int32
	for _, r := range m.references(s, query) {
		if r.bare && m.needsSchema(m.objects[r.oid], s.Name) {
			out.WriteString(query[done:r.offset] + quote(s.Name) + ".")
			done = r.offset
		}
	}
	return out.String() + query[done:]
}
