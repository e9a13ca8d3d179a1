package rewind

import (
	"context"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A revert or restore can make a version of a plain database that no application has written. This file checks such a version.

// versionAfter applies the changes of some tables to a version, in memory.
func versionAfter(ctx context.Context, v plaindb.Version, tables []*table) (plaindb.Version, error) {
	for _, t := range tables {
		var edits []prolly.Edit
		err := t.each(ctx, func(r row) error {
			edits = append(edits, prolly.Edit{Key: r.change.Key, Value: r.change.New})
			return nil
		})
		if err != nil {
			return v, err
		}

		slices.SortFunc(edits, func(a, b prolly.Edit) int { return slices.Compare(a.Key, b.Key) })
		if v.Rows, err = v.Rows.Apply(edits); err != nil {
			return v, err
		}
	}
	return v, nil
}

// flawsOf returns what is wrong with the file of a version, and was not wrong with the present or the earlier one.
func flawsOf(v, present, earlier plaindb.Version) ([]string, error) {
	if isEarlier, err := v.Equal(earlier); err != nil || isEarlier {
		return nil, err
	}
	flaws, err := v.NewFlaws(present, earlier)
	return slicesx.Map(flaws, func(f plaindb.Flaw) string { return f.Text }), err
}

// checkFile sets Flaw if the restore of the chosen tables would break the file of a plain database. changed has those whose rows change.
func (r *restorer) checkFile(ctx context.Context, v versions, chosen []*sqlcontract.Table, changed []*table) error {
	if v.is.Plain() == nil {
		return nil
	}
	present, err := r.l.Engine().Plain(r.head.Root(), v.is.Name)
	if err != nil {
		return err
	}
	earlier := plaindb.Version{Schema: v.was.Plain(), Rows: r.then}
	restored := plaindb.Version{Schema: v.is.Plain(), Rows: r.head}

	changesNothing := len(changed) == 0 && restored.Source == present.Source
	givesEarlierFile := v.all && !r.Deleted && restored.Source == earlier.Source
	if changesNothing || givesEarlierFile {
		return nil
	}

	if restored, err = versionAfter(ctx, restored, changed); err != nil {
		return err
	}
	flaws, err := flawsOf(restored, present, earlier)
	if err != nil {
		return err
	}
	outdated, err := r.indexesLeftOut(v, chosen, changed)
	if err != nil {
		return err
	}

	flaws = append(flaws, outdated...)
	if len(flaws) > 0 {
		next := fault.Advise(fault.RestoreOthers, "Restore the related tables together, or change the later rows first. "+
			"To restore all tables: aergo restore %s %s", r.to.ID.Short(), v.is.Name)
		r.Flaw = fault.Advised(fault.RevertSchemaChanged, next,
			"nothing was restored, because it would leave %s in a wrong state: %s", v.is.Name, strings.Join(flaws, "; "))
	}
	return nil
}

// indexesLeftOut describes the indexes, such as R-trees, that would keep their later entries although a table whose triggers fill them goes
// back. Such an index is sound in itself, so SQLite does not report it.
func (r *restorer) indexesLeftOut(v versions, chosen []*sqlcontract.Table, changed []*table) (texts []string, err error) {
	for _, index := range virtualTables(v.is) {
		isChosen := slices.ContainsFunc(chosen, func(t *sqlcontract.Table) bool { return indexOf(v.is, t.Name) == index })
		feeder := slices.IndexFunc(changed, func(t *table) bool { return feeds(t, index) })
		if isChosen || feeder < 0 || index.Root != nil || !r.restoresIndex(v, index) {
			continue
		}

		for _, t := range index.Index {
			isSame, err := prolly.Same(r.then, r.head, t.Prefix, wire.KeyPrefixEnd(t.Prefix))
			if err != nil {
				return nil, err
			}
			if !isSame {
				texts = append(texts, "the index "+index.Name+" would not match the restored rows of "+changed[feeder].Name)
				break
			}
		}
	}
	return texts, nil
}

// feeds tells whether a trigger of a table names a virtual table.
func feeds(t *table, index *plaindb.Virtual) bool {
	return slices.ContainsFunc(t.contract.Schema, func(o sqlcontract.Object) bool {
		isOwnTrigger := o.Type == "trigger" && aergosql.Fold(o.Table) == aergosql.Fold(t.Name)
		return isOwnTrigger && sqltype.TriggerOf(o.SQL).Mentions(index.Name)
	})
}
