package pgschema

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/sqlc-dev/oliphant"
	"github.com/sqlc-dev/oliphant/ast"
	"google.golang.org/protobuf/proto"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// parseQuery reads exactly one query.
func parseQuery(text string) (pgsql.Parsed, error) {
	list, err := pgsql.Parse(text)
	if err != nil || len(list) != 1 || list[0].GetSelectStmt() == nil || len(list[0].Text) != len(text) {
		return pgsql.Parsed{}, pgvalue.Unsupported("the stored SQL %.60q", text)
	}
	return list[0], nil
}

func parseExpression(text string) (*ast.Node, error) {
	p, err := parseQuery("SELECT " + text)
	if list := p.GetSelectStmt().GetTargetList(); len(list) == 1 {
		return list[0].GetResTarget().Val, nil
	}
	return nil, cmp.Or(err, pgvalue.Unsupported("the stored expression %.60q", text))
}

func statementText(n *ast.Node) string {
	return must(oliphant.Deparse(&ast.ParseResult{Stmts: []*ast.RawStmt{{Stmt: n}}}))
}

func selectNode(n *ast.SelectStmt) *ast.Node {
	return &ast.Node{Node: &ast.Node_SelectStmt{SelectStmt: n}}
}

func expressionText(n *ast.Node) string {
	query := &ast.SelectStmt{TargetList: []*ast.Node{oliphant.MakeResTargetNodeWithVal(n, 0)}, Op: ast.SetOperation_SETOP_NONE}
	return strings.TrimPrefix(statementText(selectNode(query)), "SELECT ")
}

// each calls visit for the nodes of one type in a syntax tree, inner ones first.
func each[T proto.Message](tree proto.Message, visit func(T)) {
	for field, v := range tree.ProtoReflect().Range {
		if field.Message() != nil && field.IsList() {
			for i := range v.List().Len() {
				each(v.List().Get(i).Message().Interface(), visit)
			}
		} else if field.Message() != nil {
			each(v.Message().Interface(), visit)
		}
	}
	if n, is := tree.(T); is {
		visit(n)
	}
}

// qualify returns a copy of a syntax tree that means the same on every search path.
func (d *ddl) qualify(tree *ast.Node) *ast.Node {
	tree, common := proto.CloneOf(tree), map[string]bool{}
	each(tree, func(n *ast.CommonTableExpr) { common[n.Ctename] = true })
	each(tree, func(n *ast.RangeVar) {
		if n.Schemaname == "" && !common[n.Relname] {
			n.Schemaname = d.relation(n).Name
		}
	})
	each(tree, func(n *ast.TypeName) {
		if t, err := pgsql.TypeOf(d, n); err == nil && t.Schema != "" && len(n.Names) == 1 {
			n.Names = slices.Insert(n.Names, 0, oliphant.MakeStrNode(t.Schema))
		}
	})
	each(tree, func(n *ast.FuncCall) {
		if name := pgsql.FunctionName(n); name == "gen_random_uuid" { // a dump then needs no extension
			n.Funcname = []*ast.Node{oliphant.MakeStrNode(name)}
		} else if name == "nextval" && len(n.Args) == 1 {
			if text := cmp.Or(n.Args[0].GetTypeCast().GetArg(), n.Args[0]).GetAConst().GetSval(); text != nil {
				q := must(sequenceWithOID(must(d.Schemas()), must(d.Lookup(pgvalue.Regclass, text.Sval))))
				call := must(parseExpression(q.nextval())).GetFuncCall()
				n.Funcname, n.Args = call.Funcname, call.Args
			}
		}
	})
	return tree
}

// original returns the tokens [from, to) in PostgreSQL's SQL, and the columns that they name.
func (t *Table) original(o object, from, to int) (text string, columns []string) {
	if from >= to {
		return "", nil
	}
	ed := sqltext.NewEditor("", withoutPadding(o.Between(from, to)))
	for i, token := range ed.Tokens {
		name := unquote(ed.Val(i))
		if digits := strings.Trim(name, "'"); token.Kind == aergosql.String && ed.Op(i+1, "::") && ed.Has(i+2, "DECIMAL") && strings.Trim(digits, "0123456789") == "" {
			ed.Replace(i, i+1, digits) // it was an integer
		}
		if token.Kind != aergosql.Quoted && (token.Kind != aergosql.Word || aergosql.ReservedWord(name) || name == "end") ||
			ed.Op(i+1, "(") || ed.Op(i-1, "::") || ed.Has(i-1, "AS") {
			continue
		}
		if c := t.storedColumn(name); c != nil {
			if written := pgsql.Quote(c.Name); written != ed.Val(i) {
				ed.Replace(i, i+1, written)
			}
			if !slices.Contains(columns, c.Name) {
				columns = append(columns, c.Name)
			}
		}
	}
	return pgvalue.Original(ed.Edited()), columns
}

// enclosed is original for the expression in the first parentheses from token i on.
func (t *Table) enclosed(o object, i int) (text string, columns []string) {
	if list := o.list(i); list != nil {
		return t.original(o, list[0].From, list[0].To)
	}
	return "", nil
}

// constantText writes a default as PostgreSQL shows it.
func constantText(cell any, t pgvalue.Sized) string {
	text, err := t.Plain().Output(cell, "")
	if err != nil { // a plain database takes any value
		text = sqlvalue.CellText(cell)
	}
	switch {
	case t.Type == pgvalue.Bool:
		return strconv.FormatBool(text == "t")
	case t.Category == pgvalue.Numbers && strings.Trim(text, "0123456789.") == "":
		return text
	}
	return pgsql.Literal(text) + "::" + typeName(t.Type)
}

// inZone is a catalog with another time zone.
type inZone struct {
	pgsql.Catalog
	zone string
}

func (c inZone) Zone() string { return c.zone }

// forEveryZone translates SQL that a contract stores. Its constants are read in the session's time zone. If the zone also matters when it runs, the result
// is that for UTC.
func forEveryZone[T any](c pgsql.Catalog, translate func(pgsql.Catalog) (T, error), sql func(T) string) (result T, zoneMatters bool) {
	c = pgsql.Stored(c)
	result = must(translate(inZone{c, ""}))
	other, err := translate(inZone{c, cmp.Or(c.Zone(), "Asia/Tokyo")})
	if zoneMatters = err != nil || len(aergosql.Split(sql(other))) != len(aergosql.Split(sql(result))); !zoneMatters && c.Zone() != "" {
		return other, false
	}
	return result, zoneMatters
}

// expression is a translated expression of a table.
type expression struct {
	pgsql.Expression
	zoneMatters bool
}

func translate(c pgsql.Catalog, n *ast.Node, place string, row *pgsql.Relation, into *pgsql.Column) (x expression) {
	x.Expression, x.zoneMatters = forEveryZone(c, func(c pgsql.Catalog) (pgsql.Expression, error) {
		return pgsql.TranslateExpression(c, n, place, row, into)
	}, func(x pgsql.Expression) string { return x.SQL })
	return x
}

// calls reports whether the expression calls one of some functions.
func (x expression) calls(names ...string) bool {
	words := sqltext.Significant(x.SQL)
	for i, word := range words[1:] {
		if word == "(" && slices.Contains(names, words[i]) {
			return true
		}
	}
	return false
}

// immutable translates an expression whose value is stored.
func immutable(c pgsql.Catalog, n *ast.Node, place string, t *Table, into *pgsql.Column) expression {
	x := translate(c, n, place, &t.Relation, into)
	changes := x.zoneMatters || x.calls("now", "gen_random_uuid")
	each(n, func(n *ast.FuncCall) {
		_, name := pgsql.Qualified(n.Funcname)
		changes = changes || slices.Contains([]string{"random", "nextval", "clock_timestamp", "concat", "concat_ws", "format", "to_char"}, name)
	})
	if changes {
		panic(errorf("42P17", "functions in %s must be marked IMMUTABLE", place))
	}
	return x.replayed(place)
}

// replayed refuses an expression that a contract cannot have.
func (x expression) replayed(place string) expression {
	refuseIf(x.Session, "a function that depends on the session or the machine in "+place)
	return x
}

// needsPort reports whether a contract cannot compute the expression as a default.
func (x expression) needsPort() bool {
	_, err := aergosql.NewSourceIn(2, "", x.SQL)
	return err != nil || x.Session
}

func condition() *pgsql.Column { return &pgsql.Column{Name: "condition", Type: pgvalue.Bool.Plain()} }

// defaultOf returns the DEFAULT of a column for the source, and its note. With only a note, the port supplies the value.
func (d *ddl) defaultOf(n *ast.Node, c *pgsql.Column) (sql, note string) {
	x := translate(d, n, "DEFAULT expressions", nil, c)
	if x.Constant && x.Value == nil {
		return "", ""
	}
	checkDigits(x.Value, c)
	sql, note = x.SQL, expressionText(d.qualify(n))
	if x.needsPort() {
		return "", note
	}
	if cast := n.GetTypeCast(); cast != nil && must(pgsql.TypeOf(d, cast.TypeName)).Is(c.Type.Type) {
		n = cast.Arg
	}
	literal := n.GetAConst().GetSval() != nil && c.Type.Category != pgvalue.Numbers
	if x.Constant && (literal || note == constantText(x.Value, c.Type)) || note == sql {
		return sql, ""
	}
	return sql, note
}

// zoneNote returns the note of a view or a check that forEveryZone has translated.
func zoneNote(zoneMatters bool) string {
	if zoneMatters {
		return "UTC"
	}
	return ""
}
