package rewind

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// createDropped plans a deploy that adds those of the tables that were dropped, with their indexes and triggers. It returns the
// contract after that.
func (r *restorer) createDropped(v versions, tables []*sqlcontract.Table) (*sqlcontract.Contract, error) {
	dropped := map[string]bool{}
	var names []string
	for _, t := range tables {
		if name := visibleName(v.was, t.Name); v.successor(t) == nil && !dropped[aergosql.Fold(name)] {
			dropped[aergosql.Fold(name)], names = true, append(names, v.is.Name+"."+name)
		}
	}
	if len(dropped) == 0 {
		return v.is, nil
	}
	isDropped := func(table string) bool { return dropped[aergosql.Fold(visibleName(v.was, table))] }
	q := sqlcontract.Request{Kind: sqlcontract.KindDeploy, Contract: v.is.Name, GasLimit: sqlcontract.MaxGas, Args: map[string]any{}}
	q.Created = r.l.Now().Add(-time.Millisecond) // transactions that wait for a producer run in the order of their times
	var source string
	if plain := v.is.Plain(); plain != nil {
		source = plain.SourceWith(v.was.Plain(), isDropped)
		q.Args[sqlcontract.BaseArg], q.Args[sqlcontract.RowsArg] = plain.Source, []byte{}
	} else {
		source = v.is.Source + declarationsOf(v.was, isDropped)
	}
	c, err := r.l.Engine().Compile(v.is.Name, source)
	if f := fault.Of(err); f != nil && !fault.IsLocalFailure(err) {
		return nil, fault.New(fault.RevertSchemaChanged, fmt.Sprintf("Create it yourself, and run the restore again. To see how it was declared: aergo contract show %s --at %s", v.is.Name, r.to.ID.Short()),
			"%s was dropped, and does not fit the present schema: %s", strings.Join(names, ", "), f.What)
	}
	q.Args["source"] = source
	r.first, r.Created = append(r.first, q), append(r.Created, names...)
	r.digest.Write([]byte(source))
	return c, err
}

// declarationsOf returns the statements of a contract that create some tables, and their indexes, triggers and read rules.
func declarationsOf(c *sqlcontract.Contract, wanted func(table string) bool) string {
	var text strings.Builder
	ed := sqltext.NewEditor(c.Name, c.Source)
	for _, d := range ed.Declarations() {
		if d.Kind == sqltext.ReadRule && wanted(aergosql.NameOf(ed.Val(d.At+1))) || slices.ContainsFunc(c.Schema, func(o sqlcontract.Object) bool {
			return o.Type == d.Kind && aergosql.Fold(o.Name) == d.Name && wanted(o.Table)
		}) {
			text.WriteString("\n" + ed.Between(d.From, d.To) + "\n")
		}
	}
	return text.String()
}

// matchColumns finds the earlier cell for each present one. It fails if the earlier rows do not fit the table.
func (e *earlierRows) matchColumns(v versions) error {
	was, is := v.withPresentNames(e.was), e.is
	advice := "Change the table back, and run the restore again. "
	if e.Deleted && v.is.Plain() == nil {
		advice += "Or export the old rows with aergo export --at, convert any values whose unit has changed, and add the missing ones with aergo import --skip. "
	}
	hasLostNumbers, err := e.hasLostNumbers(v)
	if err != nil {
		return err
	}
	if hasLostNumbers { // new numbers would name other rows
		advice = fmt.Sprintf("Export the old rows: aergo export old.csv --table %[1]s.%[2]s --at %[3]s\n"+
			"Delete the column %[4]s from that file. Then add its missing rows: aergo import old.csv --as %[1]s --table %[2]s --skip\n",
			v.is.Name, e.was.Name, e.to.ID.Short(), importactions.RowNumber)
	}
	refuse := func(what string) error {
		return fault.Advised(fault.RevertSchemaChanged, fault.Advise(fault.RestoreOthers, "%s%s", advice, e.othersAdvice()),
			"the rows of %s.%s cannot be restored: since block %s, %s", v.is.Name, is.Name, e.to.ID.Short(), what)
	}
	oldUnits, units := aergosql.UnitsOf(v.was.Source), aergosql.UnitsOf(v.is.Source)
	alike := func(old, new int) bool {
		a, b := was.Columns[old], is.Columns[new]
		return kindOf(a) == kindOf(b) && oldUnits.Scale(was.Name, a.Name) == units.Scale(is.Name, b.Name)
	}
	hasOtherDecimals := func(old, new int) bool { // an import does that by itself
		a, b := was.Columns[old], is.Columns[new]
		wasNumber := kindOf(a) == "INTEGER" || kindOf(a) == "DECIMAL" && a.Type != b.Type
		return v.is.Plain() == nil && wasNumber && kindOf(b) == "DECIMAL" && oldUnits.Scale(was.Name, a.Name) == units.Scale(is.Name, b.Name)
	}
	if !slices.Equal(was.StoredNames(was.Key), is.StoredNames(is.Key)) && !slices.Equal(was.KeyNames(), is.KeyNames()) || !slices.EqualFunc(was.Key, is.Key, alike) {
		return refuse("its primary key has changed")
	}
	if hasLostNumbers && e.Deleted { // a restore of all rows replaces the numbers too
		return refuse("its rows were numbered anew")
	}
	stored, names := is.StoredNames(is.Values), is.Names(is.Values)
	e.cells, e.sameBytes = slices.Repeat([]int{-1}, len(is.Values)), was.StoredAs() == is.StoredAs() && sqlcontract.SameLayout(was, is)
	for cell, at := range was.Values {
		c := was.Columns[at]
		i := slices.Index(stored, c.StoredAs())
		if namesake := slices.Index(names, c.Name); i < 0 && namesake >= 0 && !slices.Contains(was.StoredNames(was.Values), stored[namesake]) {
			i, e.sameBytes = namesake, false // it was dropped, and added again
		}
		switch {
		case i < 0:
			e.lost = append(e.lost, c.Name)
		case e.cells[i] >= 0:
			return refuse("column " + c.Name + " was dropped, and another one has got its name")
		case hasOtherDecimals(at, is.Values[i]):
			e.cells[i], e.widened = cell, append(e.widened, i)
		case !alike(at, is.Values[i]):
			return refuse("column " + c.Name + " has got another type or unit")
		default:
			e.cells[i] = cell
		}
	}
	added := slices.Index(e.cells, -1)
	if added < 0 || len(e.lost) == 0 {
		return nil
	}
	if mayBeRenamed, err := e.mayHideRename(v); err != nil || !mayBeRenamed {
		return err
	}
	advice = "If it was dropped, add it again; the new column can stay. Otherwise: " + advice
	return refuse("column " + e.lost[0] + " was dropped, or renamed to " + names[added])
}

// mayHideRename tells whether a new column may have got the values of a lost one. Only dialect 2 records a new name, and even there a
// migration can copy the values.
func (e *earlierRows) mayHideRename(v versions) (bool, error) {
	if plain := v.was.Plain(); plain != nil {
		mayLiveOn := func(column string) bool { return !v.renames.IsDroppedForGood(plain.Table(e.was.Name), column) }
		return slices.ContainsFunc(e.lost, mayLiveOn), nil
	}
	if v.is.Dialect < 2 {
		return true, nil
	}
	if e.sameBytes {
		return false, nil
	}
	m, err := rowmigration.Between(e.l.Engine(), e.to.State, e.head.Root(), v.is.Name, e.was.StoredAs())
	return m == nil || !m.KeepsValues(), err
}

// hasLostNumbers tells whether an import had numbered the earlier rows, and a later version has dropped that column.
func (e *earlierRows) hasLostNumbers(v versions) (bool, error) {
	if v.is.Plain() != nil || e.was.Columns[e.was.Key[0]].StoredAs() != importactions.RowNumber {
		return false, nil
	}
	return rowmigration.HasLacked(e.l.Engine(), e.to.State, e.head.Root(), v.is.Name, e.is.StoredAs(), importactions.RowNumber)
}

// kindOf returns the type of a column without its length.
func kindOf(c sqlcontract.Column) string {
	kind, _, _ := strings.Cut(c.Type, "(")
	return kind
}

// checkMeaning refuses a table whose earlier rows may be wrong or incomplete under the present schema, unless the scope has its name.
// changes tells whether the restore changes its rows.
func (r *restorer) checkMeaning(v versions, e *earlierRows, changes bool) error {
	name := v.is.Name + "." + e.is.Name
	var doubts []string
	for _, column := range e.lost {
		doubts = append(doubts, "column "+column+" was dropped, and gets its values back only if you add it first")
	}
	if changes && v.is.Plain() == nil && !slices.Contains(r.Created, name) {
		if migrated, err := r.l.Engine().Migrated(r.then.Get, r.head.Get, v.is.Name, e.was.StoredAs()); err != nil {
			return err
		} else if migrated {
			doubts = append(doubts, "a later version has replaced or migrated the rows, so the old values may mean something else now")
		}
	}
	if len(doubts) > 0 && changes && !r.namesTable(v, e.was) {
		others, err := r.askedNames()
		if err != nil {
			return err
		}
		next := fault.Advise(fault.RestoreOthers, "To restore it all the same, name the table, beside any contracts: aergo restore %s %s %s",
			r.to.ID.Short(), name, strings.Join(others, " "))
		if r.Deleted {
			next = next.Then(fault.Advise(fault.Plain, "--deleted"))
		}
		return fault.Advised(fault.RevertSchemaChanged, next,
			"in table %s, %s", name, strings.Join(doubts, "; "))
	}
	for _, doubt := range doubts {
		r.note("In table %s, %s.", name, doubt)
	}
	return nil
}
