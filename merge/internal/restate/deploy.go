package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An import that adds or widens a column also generates the table's actions again. So two such imports conflict in SQL that nobody wrote.
// So do two ALTER TABLE statements on an imported table. This file makes the same change on the target's version, and generates the actions
// for the result.

// restateDeploy restates an excluded deploy that has changed an imported table. Any other deploy stays excluded.
func (r *Restater) restateDeploy(e *incoming.Step, o model.Outcome) error {
	source, ok, err := r.sourceAgain(e)
	if err != nil {
		return err
	}
	if !ok {
		return r.keep(e, o)
	}
	ours, _, _, err := r.s.Contract(e.Contract())
	if err != nil {
		return err
	}
	if source == ours.Source {
		r.addRestated(e, verdict.RestatedText, nil, nil)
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
	r.addRestated(e, verdict.RestatedText, []sqlcontract.Request{q}, made)
	return r.Judge.Deploy(r.s, e, made)
}

// sourceAgain returns the target's contract with the changes that a deploy has made to imported tables. ok is false if these conflict.
func (r *Restater) sourceAgain(e *incoming.Step) (source string, ok bool, err error) {
	v, err := r.Source.VersionsOfDeploy(r.s, e)
	if err != nil || v == nil || v.HeaderClash(v.Ours.Contract()) != "" {
		return "", false, err
	}
	wanted, present := v.After.Contract(), v.Ours.Contract()
	if hasHad, err := r.hasHadVersion(v); err != nil || hasHad {
		return present.Source, hasHad, err
	}
	if e.Unit.Imports() && statement.SameSchema(wanted.Source, present.Source) { // both sides have imported a file with these columns
		return present.Source, true, nil
	}
	if !v.MayRepeat() {
		return "", false, nil
	}

	// Only an import's deploy is the same if it is made again on the version that it has replaced.
	replaced := v.Before.Contract()
	block, err := r.Past.History.Read(e.Block)
	if err != nil {
		return "", false, err
	}
	again, ok, err := r.withColumns(block.Parents[0], v.Before, replaced, wanted)
	if err != nil {
		return "", false, err
	}
	if ok && statement.SameSchema(again, wanted.Source) {
		return r.withColumns(r.Past.Target, v.Ours, replaced, wanted)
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
		ours, err := r.s.Deployed(theirs.Name, int(theirs.Number))
		if err != nil || ours.Code != theirs.Code {
			return false, err
		}
	}
	return true, nil
}

// withColumns returns the source of a version with the changes of columns between two other versions, and with actions for them.
// The rows of a block must fit the new types.
func (r *Restater) withColumns(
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
			case has == nil && oldTable == nil:
				statements = append(statements, alter+" ADD COLUMN "+aergosql.Name(column.Name)+" "+column.Type)
			case has != nil && has.Columns[at].Type == column.Type:
			case has != nil && oldTable != nil && has.Columns[at].Type == oldTable.Columns[oldAt].Type:
				statements = append(statements, alter+retyping(has.Columns[at], column.Type, incoming.NewMigration(before, after)))
			case has != nil && oldTable != nil:
				wide, ok := widestDecimal(oldTable.Columns[oldAt].Type, has.Columns[at].Type, column.Type)
				if !ok {
					return nil, nil, false
				}
				if wide != has.Columns[at].Type {
					statements = append(statements, alter+retyping(has.Columns[at], wide, incoming.NewMigration(before, after)))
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
func retyping(column sqlcontract.Column, declared string, original *sqltype.Usage) string {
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
