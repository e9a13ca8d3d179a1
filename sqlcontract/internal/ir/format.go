package ir

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// String gives the keyword in lower case.
func (v Visibility) String() string {
	return [...]string{"private", "public", "role", "owner"}[v]
}

// String gives the invariant's condition as in the source, with normalized blanks.
func (v *Invariant) String() string {
	if v.Check != nil {
		return "FOR EACH " + aergosql.Name(v.Table) + " CHECK " + sqltext.Canonical(v.checkText())
	}
	s := "ON " + aergosql.Name(v.Table) + " TOTAL count(*)"
	if !v.Count {
		s = "ON " + aergosql.Name(v.Table) + " TOTAL sum(" + aergosql.Name(v.Column) + ")"
	}
	if len(v.By) > 0 {
		s += " BY " + aergosql.Names(v.By...)
	}
	if v.Compare != nil {
		s += " CHECK (" + v.Compare.String() + ")"
	}
	return s
}

// checkText returns the expression of a FOR EACH invariant, in parentheses.
func (v *Invariant) checkText() string {
	s := strings.TrimPrefix(Written(v.Check), "SELECT ")
	return s[:strings.LastIndex(s, " FROM "+aergosql.Name(v.Table)+" WHERE ")]
}

// String gives the rule as in the source, with normalized blanks.
func (r MergeRule) String() string {
	s := "ON " + aergosql.Name(r.Table)
	if len(r.Columns) > 0 {
		s += " (" + aergosql.Names(r.Columns...) + ")"
	}
	if r.By == "ACTION" {
		s += " USING ACTION " + r.Action
	} else {
		s += " BY " + r.By
	}
	if r.FromZero {
		s += " FROM 0"
	}
	if len(r.Roles) > 0 {
		s += " RESOLVE ROLE (" + strings.Join(r.Roles, ", ") + ")"
	}
	return s
}

// String gives the USE as in the source, without the word USE.
func (u Use) String() string {
	if u.Version > 0 {
		return fmt.Sprintf("%s@%d AS %s", u.Contract, u.Version, u.Alias)
	}
	return u.Contract + " AS " + u.Alias
}

// String gives the name of the called action and the names of the arguments, without their
// values.
func (k *Call) String() string {
	s := k.Action
	if k.Use != nil {
		s = k.Use.Contract + "." + s
	}
	if k.Into != "" {
		s = ":" + k.Into + " = " + s
	}
	for _, x := range k.Args {
		s += " " + x.Name + "=>"
	}
	return s
}

// ActionText returns the declaration and body of the action without comments, blanks and line numbers.
// Two actions with equal texts have the same effect.
func ActionText(a *Action) string {
	var b strings.Builder
	fmt.Fprintln(&b, abiParams(a.Params), a.Visibility, a.Roles, a.ReadOnly, a.Constructor, abiParams(a.Returns))
	writeBody(&b, a.Body)
	return b.String()
}

func writeBody(b *strings.Builder, body []Statement) {
	query := func(word string, q *Query) {
		b.WriteString(word + " ")
		if q != nil {
			b.WriteString(sqltext.Canonical(Written(q)))
		}
		b.WriteString("\n")
	}
	for _, s := range body {
		switch {
		case s.Query != nil:
			query("", s.Query)
		case s.Require != nil:
			query("REQUIRE", s.Require.Cond)
			query("ELSE", s.Require.Else)
		case s.Let != nil:
			query("LET "+s.Let.Name, s.Let.Value)
		case s.If != nil:
			query("IF", s.If.Cond)
			writeBody(b, s.If.Then)
			b.WriteString("ELSE\n")
			writeBody(b, s.If.Else)
			b.WriteString("END IF\n")
		case s.For != nil:
			query("FOR "+s.For.Row, s.For.Rows)
			writeBody(b, s.For.Body)
			b.WriteString("END FOR\n")
		case s.Call != nil:
			query("CALL "+s.Call.String(), s.Call.Values)
		case s.EVM != nil:
			query("EVM", s.EVM.Values)
		case s.Return != nil:
			query("RETURN", s.Return.Value)
		case s.Emit != nil:
			query("EMIT "+s.Emit.Event+" "+strings.Join(s.Emit.Names, " "), s.Emit.Values)
		}
	}
}

// String formats the comparison for messages.
func (c *Compare) String() string {
	switch {
	case c.Other != "":
		return "total " + c.Op + " " + aergosql.Name(c.Other) + ".total"
	case c.Table != "":
		return "total " + c.Op + " " + aergosql.Name(c.Table) + "." + aergosql.Name(c.Column)
	}
	return "total " + c.Op + " " + sqlvalue.Literal(ConstantOf(c))
}

// BodyText returns statements without comments and blanks, one on each line.
func BodyText(body []Statement) string {
	var b strings.Builder
	writeBody(&b, body)
	return b.String()
}
