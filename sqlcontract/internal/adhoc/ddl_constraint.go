package adhoc

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
)

// A constraint is a clause with the definition that has it.
type constraint struct {
	of sqltext.Definition
	sqltext.Clause
}

// constraints returns the constraints of a table by name. Those without a name get the one that PostgreSQL gives them, such as item_pkey,
// item_sku_key, item_price_check or item_maker_fkey.
func (t declaredTable) constraints() (names []string, byName map[string]constraint) {
	byName = map[string]constraint{}
	var unnamed []constraint
	for _, d := range t.definitions {
		for _, c := range sqltext.Clauses(t.Source, d) {
			if name := c.Name(t.Source); name != "" {
				names, byName[name] = append(names, name), constraint{d, c}
			} else if suffixes[c.Kind] != "" {
				unnamed = append(unnamed, constraint{d, c})
			}
		}
	}
	for _, c := range unnamed {
		base := strings.Join(slices.Concat([]string{t.Declaration.Name}, t.columnsOf(c), []string{suffixes[c.Kind]}), "_")
		name := base
		for n := 1; slices.Contains(names, name); n++ {
			name = fmt.Sprint(base, n)
		}
		names, byName[name] = append(names, name), c
	}
	return names, byName
}

var suffixes = map[string]string{sqltext.PrimaryKey: "pkey", sqltext.Unique: "key", sqltext.Check: "check", sqltext.ForeignKey: "fkey"}

// columnsOf returns the columns that belong into the name of a constraint.
func (t declaredTable) columnsOf(c constraint) (columns []string) {
	if c.Kind == sqltext.PrimaryKey {
		return nil
	}
	if !c.of.Constraint && c.Kind != sqltext.Check {
		return []string{aergosql.NameOf(t.Val(c.of.From))}
	}
	for i := c.Body + 1; i < c.To && !t.Has(i, "REFERENCES"); i++ {
		name := aergosql.NameOf(t.Val(i))
		if _, ok := t.column(name); ok && !t.Has(i-1, "FOREIGN") && !t.Op(i+1, "(") && !slices.Contains(columns, name) {
			columns = append(columns, name)
		}
	}
	if c.Kind == sqltext.Check && len(columns) > 1 {
		return nil
	}
	return columns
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

func (a *alteration) constraint(t declaredTable, name string) (constraint, error) {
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
			a.remove(t, constraint{d, c})
		}
	}
	return a.done()
}

// remove drops a constraint. The columns of a primary key stay NOT NULL.
func (a *alteration) remove(t declaredTable, c constraint) {
	t.cut([]constraint{c})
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
	if err == nil && !a.take("TO") {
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
	if c.Body > c.From {
		t.Replace(c.From+1, c.From+2, to)
	} else {
		t.Insert(t.Offset(c.From), "CONSTRAINT "+to+" ")
	}
	a.text = t.Edited()
	return nil
}
