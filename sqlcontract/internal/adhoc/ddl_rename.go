package adhoc

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// rename gives a new name to a column, or to the table if column is "".
func (a *alteration) rename(column string) error {
	to, err := a.lastName("the table or column")
	if err != nil {
		return err
	}
	if err := a.compile(); err != nil {
		return err
	}
	if column = aergosql.NameOf(column); column != "" {
		if _, err := a.column(a.table(), column); err != nil {
			return err
		}
	}
	if a.old, err = Rename(a.old, a.object, column, to, a.state.Compile); err != nil {
		return err
	}
	if a.text = a.old.Source; column == "" {
		a.object = aergosql.NameOf(to)
	}
	return nil
}

func (a *alteration) renameIndex() error {
	to, err := a.lastName("the index")
	m := sqltext.NewEditor(a.contract, a.text)
	for _, d := range m.Declarations() {
		if d.Kind == "index" && d.Name == a.object {
			m.Replace(d.At, d.At+1, to)
			m.CutNote(d.From, d.To, sqltext.NameNote)
		}
	}
	a.text, a.object = m.Edited(), aergosql.NameOf(to)
	return err
}

// Rename returns a contract of dialect 2 in which a column of a table has another name, or the table if column is "". to is written as
// in SQL. Rename changes each mention of the name, and records the identity with STORED AS. The columns of views and of other results
// keep their names. It fails, and names the declaration, if one would change its meaning.
func Rename(c *ir.Contract, table, column, to string, compile func(name, source string) (*ir.Contract, error)) (*ir.Contract, error) {
	t, renamed := tableIn(c.Name, c.Source, table), c.Table(table)
	what, target := "table "+renamed.Name, (*ir.Column)(nil)
	if column == "" {
		stored := renamed.StoredAs()
		if stored == aergosql.NameOf(to) {
			stored = ""
		}
		from, end := t.options()
		t.CutNote(from, end, sqltext.NameNote)
		storeAs(t.Editor, t.Declaration.At+1, t.To, stored)
	} else {
		what, target = "column "+renamed.Name+"."+column, ir.FindColumn(renamed, column)
		d, _ := t.column(column)
		if other, taken := t.column(aergosql.NameOf(to)); taken && other != d {
			return nil, fault.New(fault.InvalidSchema, "Choose another name.", "%s already has a column %s", renamed.Name, to)
		}
		t.CutNote(d.From, d.To, sqltext.NameNote)
		switch marker, marked := t.clause(d, sqltext.StoredAs); {
		case marked && target.StoredAs() == aergosql.NameOf(to):
			t.Cut(marker.From, marker.To)
		case !marked && target.StoredAs() != aergosql.NameOf(to):
			t.addClause(d, "STORED AS "+aergosql.Name(target.StoredAs()))
		}
	}
	mentions := ir.Mentions(c, 0, len(c.Source))
	for _, m := range mentions {
		if m.Table != renamed || m.Column != target {
			continue
		}
		if m.Result {
			t.Splice(m.Start, m.End, to+" AS "+c.Source[m.Start:m.End])
		} else {
			t.Splice(m.Start, m.End, to)
		}
	}
	source := t.Edited()
	next, err := compile(c.Name, source)
	if f := fault.Of(err); f != nil {
		if user := userAt(source, err); user != "" && !slices.Contains([]string{"table " + t.Declaration.Name, "table " + aergosql.NameOf(to)}, user) {
			return nil, fault.New(f.ID, changeBoth(c.Name), "%s cannot be renamed, because %s would no longer compile: %w", what, user, err)
		}
	}
	if err != nil {
		return nil, err
	}
	if at := changedMeaning(t.Editor, c, next, renamed, target != nil); at >= 0 {
		return nil, fault.New(fault.InvalidSchema, changeBoth(c.Name), "%s cannot be renamed to %s, because %s would then use other columns", what, to, declarationAt(t.Editor, at))
	}
	return next, nil
}

// changedMeaning returns the offset in the source of c of a name that stands for something else after a rename, or -1.
func changedMeaning(m *sqltext.Editor, c, next *ir.Contract, renamed *ir.Table, column bool) int {
	identity := func(m ir.Mention) (id [2]string) {
		if id[0] = m.Table.StoredAs(); m.Column != nil {
			id[1] = m.Column.StoredAs()
		}
		return id
	}
	was, is := ir.Mentions(c, 0, len(c.Source)), ir.Mentions(next, 0, len(next.Source))
	for i, x := range was {
		if i >= len(is) || identity(x) != identity(is[i]) {
			return min(x.Start, m.OriginalOffset(is[min(i, len(is)-1)].Start))
		}
	}
	if len(is) > len(was) {
		return m.OriginalOffset(is[len(was)].Start)
	}
	for _, d := range m.Declarations() { // a NATURAL JOIN uses columns without naming them
		for i := d.From; i < d.To && column; i++ {
			if m.Has(i, "NATURAL") && slices.ContainsFunc(ir.Mentions(c, m.Offset(d.From), m.Offset(d.To)), func(x ir.Mention) bool { return x.Table == renamed }) {
				return m.Offset(i)
			}
		}
	}
	return -1
}
