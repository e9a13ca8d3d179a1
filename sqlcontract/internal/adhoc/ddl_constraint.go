package adhoc

import (
	"cmp"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
)

func (t declaredTable) constraints() (names []string, byName map[string]sqltext.Constraint) {
	return sqltext.Constraints(t.Source, t.Declaration.Name, t.definitions)
}

// mayAdd refuses a second primary key, and a second constraint of a name.
func (a *alteration) mayAdd(t declaredTable, kind, name string) error {
	_, byName := t.constraints()
	if _, exists := byName[name]; exists {
		return fault.New(fault.InvalidSchema, "Choose another name.", "%s already has a constraint %s", a.object, name)
	}
	for _, c := range byName {
		if kind == sqltext.PrimaryKey && c.Kind == kind {
			return fault.New(fault.InvalidSchema, "Replace it in one statement: ALTER TABLE "+a.object+" DROP PRIMARY KEY, ADD PRIMARY KEY (…)", "%s already has a primary key", a.object)
		}
	}
	return nil
}

func (a *alteration) constraint(t declaredTable, name string) (sqltext.Constraint, error) {
	names, byName := t.constraints()
	c, ok := byName[name]
	if !ok {
		return c, fault.New(fault.UnknownName, a.object+" has "+strings.Join(names, ", "), "no such constraint: %s.%s%s", a.object, name, aergosql.DidYouMean(name, names))
	}
	return c, nil
}

func (a *alteration) dropConstraint() error {
	name, conditional, err := a.dropped("the constraint")
	if err != nil {
		return err
	}
	t := a.table()
	c, err := a.constraint(t, name)
	if err != nil && conditional {
		return nil
	} else if err != nil {
		return err
	}
	a.remove(t, c)
	return nil
}

func (a *alteration) dropKey() error {
	t := a.table()
	for _, d := range t.definitions {
		if c, ok := t.clause(d, sqltext.PrimaryKey); ok {
			a.remove(t, sqltext.Constraint{Of: d, Clause: c})
		}
	}
	return a.done()
}

// remove drops a constraint. The columns of a primary key stay NOT NULL.
func (a *alteration) remove(t declaredTable, c sqltext.Constraint) {
	t.cut([]sqltext.Constraint{c})
	if a.text = t.Edited(); c.Kind != sqltext.PrimaryKey {
		return
	}
	t = a.table()
	for _, name := range a.old.Table(a.object).KeyNames() {
		if d, ok := t.column(name); ok {
			if _, notNull := t.clause(d, sqltext.NotNull); !notNull {
				t.addClause(d, "NOT NULL")
			}
		}
	}
	a.text = t.Edited()
}

func (a *alteration) renameConstraint() error {
	from, err := a.name("the constraint")
	if err == nil && !a.Take("TO") {
		err = a.expected("TO")
	}
	if err != nil {
		return err
	}
	to, err := a.lastName("the constraint")
	if err != nil {
		return err
	}
	t := a.table()
	c, err := a.constraint(t, aergosql.NameOf(from))
	if err := cmp.Or(err, a.mayAdd(t, "", aergosql.NameOf(to))); err != nil {
		return err
	}
	if t.CutNote(c.From, c.To, sqltext.NameNote); c.Body > c.From {
		t.Replace(c.From+1, c.From+2, to)
	} else {
		t.Insert(t.Offset(c.From), "CONSTRAINT "+to+" ")
	}
	a.text = t.Edited()
	return nil
}
