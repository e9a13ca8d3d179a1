package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An import that adds or widens a column also generates the table's actions again. So two such imports conflict in SQL that nobody wrote.
// So do two ALTER TABLE statements on an imported table. This file makes the same change on the target's version, and generates the actions
// for the result.

// restateDeploy restates an excluded deploy that has changed an imported table. Any other deploy stays excluded.
func (r *restater) restateDeploy(e *step, o Outcome) error {
	source, ok, err := r.sourceAgain(e)
	if err != nil {
		return err
	}
	if !ok {
		return r.keep(e, o)
	}
	ours, _, _, err := r.s.Contract(e.contract())
	if err != nil {
		return err
	}
	if source == ours.Source {
		r.addRestated(e, restatedText, nil, nil)
		return nil
	}

	q, err := r.request(e, sqlcontract.KindDeploy, "", map[string]any{"source": source})
	if err != nil {
		return err
	}
	made, failure, err := r.runAll([]sqlcontract.Request{q})
	if err != nil {
		return err
	}
	if failure.Code != "" {
		return r.keep(e, o)
	}
	r.addRestated(e, restatedText, []sqlcontract.Request{q}, made)
	return r.judgeDeploy(r.s, e, made)
}

// deployVersions has the versions of a contract that the merge of a deploy compares.
type deployVersions struct {
	ours          sqlcontract.ContractVersion // on the target
	before, after sqlcontract.ContractVersion // on the source; before is zero for a first deploy
}

// versionsOfDeploy returns nil if the target lacks the contract.
func (j *judge) versionsOfDeploy(s *sqlcontract.Session, e *step) (*deployVersions, error) {
	ours, err := s.Versions(e.contract())
	if err != nil || len(ours) == 0 {
		return nil, err
	}
	after, state, err := j.guard.versionsIn(e.Block, e.position, e.contract())
	if err != nil {
		return nil, err
	}
	v := &deployVersions{ours: ours[0], after: after[0]}
	if v.after.Number == 1 {
		return v, nil
	}

	before, err := j.Engine.VersionsAt(state, e.contract(), map[string]int{e.contract(): int(v.after.Number) - 1})
	if err != nil {
		return nil, err
	}
	v.before = before[0]
	return v, nil
}

// mayRepeat tells whether the deploy has changed an earlier version, and its migrations only copy the rows.
func (v *deployVersions) mayRepeat() bool {
	changesValues := func(m statement.Migration) bool { return !m.KeepsValues() }
	return v.before.Number > 0 && !slices.ContainsFunc(newMigrations(v.before.Contract(), v.after.Contract()), changesValues)
}

// conflictsInGeneratedActions tells whether a deploy is excluded only because both sides have generated the actions of a table again.
func (j *judge) conflictsInGeneratedActions(s *sqlcontract.Session, e *step, receipt sqlcontract.Receipt) (bool, error) {
	if e.class != deployment || receipt.Code != fault.DeployOutdated || !s.MergesSchemas() || j.terms.OnlyReplay {
		return false, nil
	}
	v, err := j.versionsOfDeploy(s, e)
	if err != nil || v == nil || !v.mayRepeat() {
		return false, err
	}
	_, merges, err := j.Engine.MergeImported(v.before, v.ours, v.after)
	return merges, err
}

// sourceAgain returns the target's contract with the changes that a deploy has made to imported tables. ok is false if these conflict.
func (r *restater) sourceAgain(e *step) (source string, ok bool, err error) {
	v, err := r.versionsOfDeploy(r.s, e)
	if err != nil || v == nil || v.headerClash(v.ours.Contract()) != "" {
		return "", false, err
	}
	wanted, present := v.after.Contract(), v.ours.Contract()
	if hasHad, err := r.hasHadVersion(v); err != nil || hasHad {
		return present.Source, hasHad, err
	}
	if e.unit.imports() && statement.SameSchema(wanted.Source, present.Source) { // both sides have imported a file with these columns
		return present.Source, true, nil
	}
	if !v.mayRepeat() {
		return "", false, nil
	}

	// Only an import's deploy is the same if it is made again on the version that it has replaced.
	replaced := v.before.Contract()
	block, err := r.History.Read(e.Block)
	if err != nil {
		return "", false, err
	}
	again, ok, err := r.withColumns(block.Parents[0], v.before, replaced, wanted)
	if err != nil {
		return "", false, err
	}
	if ok && statement.SameSchema(again, wanted.Source) {
		return r.withColumns(r.Target, v.ours, replaced, wanted)
	}
	return r.Engine.MergeImported(v.before, v.ours, v.after)
}

// hasHadVersion tells whether the target has made the same step from one version to the next, and has gone on since. Its present source
// may no longer have the text of that migration.
func (r *restater) hasHadVersion(v *deployVersions) (bool, error) {
	if v.before.Number == 0 || v.ours.Number <= v.after.Number {
		return false, nil
	}
	for _, theirs := range []sqlcontract.ContractVersion{v.before, v.after} {
		ours, err := r.s.Deployed(theirs.Name, int(theirs.Number))
		if err != nil || ours.Code != theirs.Code {
			return false, err
		}
	}
	return true, nil
}

// withColumns returns the source of a version with the changes of columns between two other versions, and with actions for them.
// The rows of a block must fit the new types.
func (r *restater) withColumns(
	block objectstore.Hash, v sqlcontract.ContractVersion, before, after *sqlcontract.Contract,
) (source string, ok bool, err error) {
	statements, tables, ok := columnChanges(v.Contract(), before, after)
	if !ok {
		return "", false, nil
	}
	b, err := r.History.Read(block)
	if err != nil {
		return "", false, err
	}
	source, err = r.Engine.AlterVersion(b.State, v, statements)
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		return "", false, nil
	}
	if err != nil {
		return "", false, err
	}

	altered, err := r.Engine.Compile(v.Name, source)
	if err != nil {
		return "", false, err
	}
	source = withCommentsOfNewColumns(altered, v.Contract(), after)
	was, wanted := importactions.In(before.Source), importactions.In(after.Source)
	for _, t := range after.Tables {
		table := altered.TableStoredAs(t.StoredAs())
		generated := importactions.Table{Name: t.Name, Suffix: wanted.Suffix(t.Name)}
		load, remove := generated.ActionName("load"), generated.ActionName("remove")
		if was[load].Text == wanted[load].Text && was[remove].Text == wanted[remove].Text && !slices.Contains(tables, t.StoredAs()) {
			continue
		}
		if table == nil {
			return "", false, nil
		}

		generated.Name, generated.Columns = table.Name, actionColumns(table)
		present, fresh := importactions.In(source), importactions.In(generated.Actions(true))
		for _, name := range []string{load, remove} {
			if wanted[name].Text != "" && present[name].Text == "" && fresh[name].Text != "" {
				source += "\n" + fresh[name].Text + ";\n"
			}
		}
		var edited bool
		if source, edited = importactions.In(source).Refresh(source, generated); edited {
			return "", false, nil
		}
	}
	if importactions.IsShared(source) { // for the new actions
		source = importactions.Share(source)
	}
	return source, true, nil
}

// columnChanges returns the statements that give a contract the columns that were added or retyped between two other versions, and the
// stored names of their tables. ok is false if the contract has changed one of these columns in another way.
func columnChanges(c, before, after *sqlcontract.Contract) (statements, tables []string, ok bool) {
	for _, t := range after.Tables {
		for _, column := range t.Columns {
			name := storedColumn{c.Name, t.StoredAs(), column.StoredAs()}
			oldTable, oldAt := findStored(before, name)
			if oldTable != nil && oldTable.Columns[oldAt].Type == column.Type {
				continue
			}
			table := c.TableStoredAs(t.StoredAs())
			if table == nil {
				return nil, nil, false
			}
			if !slices.Contains(tables, t.StoredAs()) {
				tables = append(tables, t.StoredAs())
			}

			alter := "ALTER TABLE " + aergosql.Name(c.Name) + "." + aergosql.Name(table.Name)
			has, at := findStored(c, name)
			switch {
			case has == nil && oldTable == nil:
				statements = append(statements, alter+" ADD COLUMN "+aergosql.Name(column.Name)+" "+column.Type)
			case has != nil && has.Columns[at].Type == column.Type:
			case has != nil && oldTable != nil && has.Columns[at].Type == oldTable.Columns[oldAt].Type:
				statements = append(statements, alter+retyping(has.Columns[at], column.Type, newMigration(before, after)))
			case has != nil && oldTable != nil:
				wide, ok := widestDecimal(oldTable.Columns[oldAt].Type, has.Columns[at].Type, column.Type)
				if !ok {
					return nil, nil, false
				}
				if wide != has.Columns[at].Type {
					statements = append(statements, alter+retyping(has.Columns[at], wide, newMigration(before, after)))
				}
			default:
				return nil, nil, false
			}
		}
	}
	return statements, tables, true
}

// widestDecimal returns the DECIMAL that holds the values of two others. ok is false unless both sides have widened a type to these.
func widestDecimal(base, ours, theirs string) (declared string, ok bool) {
	was := sqlvalue.Of(base)
	whole, scale := 0, 0
	for _, t := range []sqlvalue.Type{sqlvalue.Of(ours), sqlvalue.Of(theirs)} {
		isNarrower := was.Kind == sqlvalue.Decimal && (!was.Limited || t.Scale < was.Scale || t.Size-t.Scale < was.Size-was.Scale)
		if t.Kind != sqlvalue.Decimal || !t.Limited || isNarrower {
			return "", false
		}
		whole, scale = max(whole, t.Size-t.Scale), max(scale, t.Scale)
	}
	wide := sqlvalue.Type{Kind: sqlvalue.Decimal, Limited: true, Size: whole + scale, Scale: scale}
	return wide.String(), wide.Size <= sqlvalue.MaxPrecision
}

// retyping returns the clause that gives a column another type, and that treats empty texts as the original migration does.
func retyping(column sqlcontract.Column, declared string, original *statement.Text) string {
	name := aergosql.Name(column.Name)
	clause := " ALTER COLUMN " + name + " TYPE " + declared
	if column.Type == "TEXT" && original.Mentions("nullif") {
		clause += " USING nullif(" + name + ", '')"
	}
	return clause
}

func actionColumns(t *sqlcontract.Table) (columns []importactions.Column) {
	for i, c := range t.Columns {
		if !c.Generated {
			columns = append(columns, importactions.Column{
				Name: c.Name, Type: c.Type, NotNull: c.NotNull, InKey: slices.Contains(t.Key, i), Default: c.Default,
			})
		}
	}
	return columns
}
