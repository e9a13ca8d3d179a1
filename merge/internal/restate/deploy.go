package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Main imports a file that adds the column color to a table, and the branch imports one that adds size. Each import deploys a new version of the
// contract, and generates the table's load and remove actions again. So the two deploys conflict in SQL that nobody wrote, as do two ALTER TABLE
// statements on an imported table. This file makes the branch's change of columns on the target's version, generates the actions for the result,
// and deploys that.
//
// In this file, a variable named source has the SQL text of a contract.

// restateDeploy restates an excluded deploy that has changed an imported table. Any other deploy stays excluded.
func (r *Restater) restateDeploy(step *incoming.Step, o model.Outcome) error {
	source, ok, err := r.mergedContractSource(step)
	if err != nil {
		return err
	}
	if !ok {
		return r.addAndJudge(step, o)
	}
	ours, _, _, err := r.session.Contract(step.Contract())
	if err != nil {
		return err
	}
	if source == ours.Source {
		r.addRestated(step, verdict.RestatedText, nil, nil)
		return nil
	}

	request, err := r.request(step, sqlcontract.KindDeploy, "", map[string]any{"source": source})
	if err != nil {
		return err
	}
	made, failure, err := r.runAll([]sqlcontract.Request{request})
	if err != nil {
		return err
	}
	if failure.Code != "" {
		return r.addAndJudge(step, o)
	}
	r.addRestated(step, verdict.RestatedText, []sqlcontract.Request{request}, made)
	return r.Judge.Deploy(r.session, step, made)
}

// mergedContractSource returns the target's contract with the changes that a deploy has made to imported tables. ok is false if these conflict.
func (r *Restater) mergedContractSource(step *incoming.Step) (source string, ok bool, err error) {
	v, err := r.Source.VersionsOfDeploy(r.session, step)
	if err != nil || v == nil || v.HeaderClash(v.Ours.Contract()) != "" {
		return "", false, err
	}
	wanted, present := v.After.Contract(), v.Ours.Contract()
	if hasHad, err := r.hasHadVersion(v); err != nil || hasHad {
		return present.Source, hasHad, err
	}
	if step.Unit.Imports() && sqltext.SameSchema(wanted.Source, present.Source) { // both sides have imported a file with these columns
		return present.Source, true, nil
	}
	if !v.MayRepeat() {
		return "", false, nil
	}

	// If repeating the changes of columns on the replaced version gives the deployed one, the deploy has done nothing else, as with an import.
	replaced := v.Before.Contract()
	block, err := r.Past.History.Read(step.Block)
	if err != nil {
		return "", false, err
	}
	again, ok, err := r.alteredSource(block.Parents[0], v.Before, replaced, wanted)
	if err != nil {
		return "", false, err
	}
	if ok && sqltext.SameSchema(again, wanted.Source) {
		return r.alteredSource(r.Past.Target, v.Ours, replaced, wanted)
	}
	return r.Past.Engine.MergeImported(v.Before, v.Ours, v.After)
}

// hasHadVersion tells whether the target has made the same step from one version to the next, and has gone on since. Its present source
// may no longer have the text of that migration.
func (r *Restater) hasHadVersion(v *incoming.DeployVersions) (bool, error) {
	if v.Before.Number == 0 || v.Ours.Number <= v.After.Number {
		return false, nil
	}
	for _, theirs := range []sqlcontract.ContractVersion{v.Before, v.After} {
		ours, err := r.session.Deployed(theirs.Name, int(theirs.Number))
		if err != nil || ours.Code != theirs.Code {
			return false, err
		}
	}
	return true, nil
}

// alteredSource returns the source of a version with the changes of columns between two other versions, and with actions for them.
// The rows of a block must fit the new types.
func (r *Restater) alteredSource(
	block objectstore.Hash, v sqlcontract.ContractVersion, before, after *sqlcontract.Contract,
) (source string, ok bool, err error) {
	statements, tables, ok := columnChanges(v.Contract(), before, after)
	if !ok {
		return "", false, nil
	}
	b, err := r.Past.History.Read(block)
	if err != nil {
		return "", false, err
	}
	source, err = r.Past.Engine.AlterVersion(b.State, v, statements)
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		return "", false, nil
	}
	if err != nil {
		return "", false, err
	}

	altered, err := r.Past.Engine.Compile(v.Name, source)
	if err != nil {
		return "", false, err
	}
	source = withCommentsOfNewColumns(altered, v.Contract(), after)
	source, ok = regenerateActions(source, altered, before, after, tables)
	return source, ok, nil
}

// regenerateActions returns source, the text of altered, with new load and remove actions. It generates them for the tables whose stored
// names it gets, and for those whose actions differ between before and after. ok is false if somebody has edited such an action, or its
// table is gone.
func regenerateActions(source string, altered, before, after *sqlcontract.Contract, tables []string) (regenerated string, ok bool) {
	was, wanted := importactions.In(before.Source), importactions.In(after.Source)
	for _, t := range after.Tables {
		table := altered.TableStoredAs(t.StoredAs())
		generated := importactions.Table{Name: t.Name, Suffix: wanted.Suffix(t.Name)}
		load, remove := generated.ActionName("load"), generated.ActionName("remove")
		hasSameActions := was[load].Text == wanted[load].Text && was[remove].Text == wanted[remove].Text
		if hasSameActions && !slices.Contains(tables, t.StoredAs()) {
			continue
		}
		if table == nil {
			return "", false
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
			return "", false
		}
	}
	if importactions.IsShared(source) { // for the new actions
		source = importactions.Share(source)
	}
	return source, true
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

// columnChanges returns the statements that give a contract the columns that were added or retyped between two other versions, and the
// stored names of their tables. ok is false if the contract has changed one of these columns in another way.
func columnChanges(c, before, after *sqlcontract.Contract) (statements, tables []string, ok bool) {
	for _, t := range after.Tables {
		for _, column := range t.Columns {
			name := tablerow.StoredColumn{Contract: c.Name, Table: t.StoredAs(), Column: column.StoredAs()}
			oldTable, oldAt := tablerow.FindStored(before, name)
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
			has, at := tablerow.FindStored(c, name)
			switch {
			case has == nil && oldTable == nil: // a new column
				statements = append(statements, alter+" ADD COLUMN "+aergosql.Name(column.Name)+" "+column.Type)
			case has != nil && has.Columns[at].Type == column.Type: // both sides have made this change
			case has != nil && oldTable != nil && has.Columns[at].Type == oldTable.Columns[oldAt].Type: // only after has retyped it
				statements = append(statements, alter+retypeClause(has.Columns[at], column.Type, incoming.NewMigration(before, after)))
			case has != nil && oldTable != nil: // both sides have retyped it
				wide, ok := widestDecimal(oldTable.Columns[oldAt].Type, has.Columns[at].Type, column.Type)
				if !ok {
					return nil, nil, false
				}
				if wide != has.Columns[at].Type {
					statements = append(statements, alter+retypeClause(has.Columns[at], wide, incoming.NewMigration(before, after)))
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

// retypeClause returns the clause that gives a column another type, and that treats empty texts as the original migration does.
func retypeClause(column sqlcontract.Column, declared string, original *sqltype.Usage) string {
	name := aergosql.Name(column.Name)
	clause := " ALTER COLUMN " + name + " TYPE " + declared
	if column.Type == "TEXT" && original.Mentions("nullif") {
		clause += " USING nullif(" + name + ", '')"
	}
	return clause
}
