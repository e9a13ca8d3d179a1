package pgsql

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
)

// All supported collations sort texts by their bytes. They differ in what a letter is: "C" and "POSIX" know only those of ASCII.

// collation is that of an expression.
type collation struct {
	name     string // as in Column.Collation
	explicit bool   // a COLLATE in the expression has chosen it, so it wins against that of a column
}

// CollationOf returns the value of Column.Collation for the name in a COLLATE clause on a type. Without a name, that is the default.
func CollationOf(names []*ast.Node, t *pgvalue.Type) (string, error) {
	if names == nil {
		return "", nil
	}
	if !isCollatable(t) {
		return "", pgvalue.Errorf("42804", "collations are not supported by type %s", t.SQL)
	}
	schema, name := Qualified(names)
	if schema != "" && schema != "pg_catalog" {
		return "", pgvalue.Errorf("42704", `collation %q for encoding "UTF8" does not exist`, schema+"."+name)
	}

	switch name {
	case "default", "C.utf8":
		return "", nil
	case "C", "ucs_basic":
		return "C", nil
	case "POSIX":
		return name, nil
	}
	return "", pgvalue.Unsupported("the collation %s", name)
}

func isCollatable(t *pgvalue.Type) bool { return isText(cmp.Or(t.Elem, t)) }

// collate translates COLLATE.
func (t *translator) collate(c *ast.CollateClause, in *scope) *expr {
	e := *t.known(t.expr(c.Arg, in))
	e.collation = collation{name: must(CollationOf(c.Collname, e.Type)), explicit: true}
	e.origin = Origin{}
	return &e
}

// commonCollation returns the collation of a call with these arguments.
func commonCollation(args []*expr) (common collation) {
	for _, e := range args {
		if e.collation.explicit {
			return e.collation
		}
		common = cmp.Or(common, e.collation)
	}
	return common
}

const (
	smallLetters   = "abcdefghijklmnopqrstuvwxyz"
	capitalLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
)

// inASCII returns the translation of a call that depends on a collation which knows only ASCII, or else nil.
func (t *translator) inASCII(name string, args []*expr) *expr {
	c := commonCollation(args)
	if c.name == "" {
		return nil
	}
	switch name {
	case "lower", "upper":
		return t.changeCase(name, args[0], c)
	case "~~*", "!~~*":
		return t.call(strings.TrimSuffix(name, "*"), t.changeCase("lower", args[0], c), t.changeCase("lower", args[1], c))
	}
	refuseIf(name == "initcap" || matchesLetters(name, args), name+` with the collation "`+c.name+`"`)
	return nil
}

// changeCase writes lower or upper for the letters of ASCII.
func (t *translator) changeCase(name string, e *expr, c collation) *expr {
	if !c.explicit { // SQLite's function does that, and a stored definition reads back as it was written
		return t.node(pgvalue.Text.Plain(), name+"("+e.sql+")", e)
	}
	if name == "lower" {
		return t.call("translate", e, text(capitalLetters), text(smallLetters))
	}
	return t.call("translate", e, text(smallLetters), text(capitalLetters))
}

// letterClass matches the parts of a regular expression that depend on what a letter or a space is.
var letterClass = lazyregexp.New(`\\[wWsSmMyY]|\[:|\(\?[a-z]*i`)

// matchesLetters reports whether a call has a regular expression whose result may depend on the collation.
func matchesLetters(name string, args []*expr) bool {
	isOperator := strings.TrimPrefix(name, "!") == "~"
	isSubstring := name == "substring" && isText(args[1].Type)
	if !isOperator && !isSubstring && !strings.HasPrefix(name, "regexp_") {
		return strings.HasSuffix(name, "~*")
	}

	pattern := args[1]
	if written, _ := pattern.cell.(string); !pattern.constant || letterClass().MatchString(written) {
		return true
	}
	options := args[2:]
	if name == "regexp_replace" {
		options = args[3:]
	}
	return slices.ContainsFunc(options, func(e *expr) bool {
		flags, _ := e.cell.(string)
		return isText(e.Type) && (!e.constant || strings.Contains(flags, "i"))
	})
}
