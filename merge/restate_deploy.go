package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/merge/internal/statement"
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

// sourceAgain returns the target's contract with the changes that a deploy has made to imported tables. ok is false if these conflict.
func (r *restater) sourceAgain(e *step) (source string, ok bool, err error) {
	ours, err := r.s.Versions(e.contract())
	if err != nil || len(ours) == 0 {
		return "", false, err
	}
	after, state, err := r.guard.versionsIn(e.Block, e.position, e.contract())
	if err != nil {
		return "", false, err
	}
	wanted, present := after[0].Contract(), ours[0].Contract()
	if e.unit.imports() && statement.SameSchema(wanted.Source, present.Source) { // both sides have imported a file with these columns
		return present.Source, true, nil
	}
	if after[0].Number == 1 {
		return "", false, nil
	}

	before, err := r.Engine.VersionsAt(state, e.contract(), map[string]int{e.contract(): int(after[0].Number) - 1})
	if err != nil {
		return "", false, err
	}
	replaced := before[0].Contract()
	if slices.ContainsFunc(newMigrations(replaced, wanted), func(m statement.Migration) bool { return !m.KeepsValues() }) {
		return "", false, nil
	}

	// Only an import's deploy is the same if it is made again on the version that it has replaced.
	again, ok, err := r.withColumns(before[0], replaced, wanted)
	if err != nil {
		return "", false, err
	}
	if ok && statement.SameSchema(again, wanted.Source) {
		return r.withColumns(ours[0], replaced, wanted)
	}
	return r.Engine.MergeImported(before[0], ours[0], after[0])
}

// withColumns returns the source of a version with the changes of columns between two other versions, and with actions for them.
func (r *restater) withColumns(v sqlcontract.ContractVersion, before, after *sqlcontract.Contract) (source string, ok bool, err error) {
	statements, tables, ok := columnChanges(v.Contract(), before, after)
	if !ok {
		return "", false, nil
	}
	target, err := r.History.Read(r.Target)
	if err != nil {
		return "", false, err
	}
	source, err = r.Engine.AlterVersion(target.State, v, statements)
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
				statements = append(statements, alter+" ALTER COLUMN "+aergosql.Name(has.Columns[at].Name)+" TYPE "+column.Type)
			default:
				return nil, nil, false
			}
		}
	}
	return statements, tables, true
}

func actionColumns(t *sqlcontract.Table) (columns []importactions.Column) {
	for i, c := range t.Columns {
		if !c.Generated {
			columns = append(columns, importactions.Column{Name: c.Name, Type: c.Type, NotNull: c.NotNull, InKey: slices.Contains(t.Key, i)})
		}
	}
	return columns
}
