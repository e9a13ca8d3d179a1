package rewind

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The number of a deleted row may have gone to another row since. If a restore keeps that row, the deleted one cannot come back, and the
// rows that referred to it would get the wrong parent. No constraint notices that, so this file reads it from the history.

// checkReusedKeys refuses a restore that would give a row another parent, and notes the deleted rows that cannot come back. changed has the
// chosen tables whose rows change.
func (r *restorer) checkReusedKeys(ctx context.Context, v versions, chosen []*sqlcontract.Table, changed []*table) error {
	for _, was := range v.was.Tables {
		isChosen, now := slices.Contains(chosen, was), v.successor(was)
		goesBack := isChosen && !r.Deleted
		isSameTable := now != nil && (now.StoredAs() == was.StoredAs() || v.renames.Table(was.Name) != "")
		if goesBack || !isSameTable || isManaged(now) {
			continue
		}
		keys, err := r.newReusedKeys(v.is, was, now)
		if err != nil {
			return err
		}
		for _, child := range changed {
			if err := keys.checkChildren(ctx, child); err != nil {
				return err
			}
		}

		if isChosen && reusesNumbers(v.is, now) { // the history of other tables is not worth reading for a note
			if err := keys.noteMissing(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// reusesNumbers tells whether SQLite or an import gives the number of a table's deleted row to another one unasked.
func reusesNumbers(c *sqlcontract.Contract, t *sqlcontract.Table) bool {
	if plain := c.Plain(); plain != nil {
		return !t.Internal && plain.Table(t.Name).KeyIsRowid()
	}
	return t.Columns[t.Key[0]].StoredAs() == importactions.RowNumber
}

// checkSameRows fails if a revert would update a row that only has the number of the one that was changed.
func (r *reverter) checkSameRows(ctx context.Context, t *table) error {
	if !reusesNumbers(t.contract, t.Table) {
		return nil
	}
	since := restorer{Plan: r.Plan, onto: r.onto.ID, to: r.Last, then: prolly.Load(r.l.Nodes(), r.Last.State)}
	keys, err := since.newReusedKeys(t.contract, t.Table, t.Table)
	if err != nil {
		return err
	}
	return t.each(ctx, func(changed row) error {
		if len(changed.Conflicts) > 0 {
			return nil
		}
		_, _, key, err := sqlcontract.RowKey(changed.Key)
		if err != nil {
			return err
		}
		if isReused, err := keys.isReused(ctx, key); err != nil || !isReused {
			return err
		}
		return fault.New(fault.RevertSchemaChanged, "Correct the other rows with SQL.",
			"nothing was reverted, because the row %s of %s was deleted since, and a newer row has its number", keyText(key), keys)
	})
}

// reusedKeys has the keys of one table that mean another row than at the block of the restore.
type reusedKeys struct {
	*restorer
	contract *sqlcontract.Contract
	table    *sqlcontract.Table

	oldPrefix, prefix []byte          // of its state keys; they differ if a plain database has renamed it
	reused            map[string]bool // state keys; nil until the history is read
}

func (r *restorer) newReusedKeys(c *sqlcontract.Contract, was, is *sqlcontract.Table) (k *reusedKeys, err error) {
	k = &reusedKeys{restorer: r, contract: c, table: is}
	if k.oldPrefix, err = wire.AppendKey(nil, c.Name, was.StoredAs()); err != nil {
		return nil, err
	}
	k.prefix, err = k.stateKey()
	return k, err
}

func (k *reusedKeys) String() string { return k.contract.Name + "." + k.table.Name }

func (k *reusedKeys) stateKey(cells ...any) ([]byte, error) {
	return wire.AppendKey(nil, append([]any{k.contract.Name, k.table.StoredAs()}, cells...)...)
}

// checkChildren fails if the restore of a table makes a row refer to a reused key. A name that is used again means the same thing.
func (k *reusedKeys) checkChildren(ctx context.Context, child *table) error {
	for _, foreign := range sqlcontract.ForeignKeys(child.Table) {
		if !refersToKey(foreign, k.table) {
			continue
		}
		err := child.each(ctx, func(r row) error {
			cells, err := r.newReference(foreign)
			if err != nil || !slices.ContainsFunc(cells, isNumber) {
				return err
			}
			if isReused, err := k.isReused(ctx, cells); err != nil || !isReused {
				return err
			}
			return k.refusal(child, cells)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func isNumber(cell any) bool {
	_, ok := cell.(int64)
	return ok
}

// newReference returns the cells that a restored row gets in the columns of a foreign key. It returns nil if the row has them already, or if one
// is NULL.
func (r row) newReference(foreign sqlcontract.ForeignKey) (cells []any, err error) {
	if r.Merged == nil {
		return nil, nil
	}
	_, _, key, err := sqlcontract.RowKey(r.Key)
	if err != nil {
		return nil, err
	}
	names := slices.Concat(r.Table.KeyNames(), r.Table.Names(r.Table.Values))
	restored, present := slices.Concat(key, r.Merged), slices.Concat(key, r.Ours)

	isNew := r.Ours == nil
	for _, column := range foreign.From {
		i := slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(name, column) })
		if i < 0 || restored[i] == nil {
			return nil, nil
		}
		cells = append(cells, restored[i])
		isNew = isNew || !sqlcontract.SameCell(restored[i], present[i])
	}
	if !isNew {
		return nil, nil
	}
	return cells, nil
}

// keptRowRemark names what the history cannot tell. A push sends only the restated change, which is an insertion.
const keptRowRemark = "A row that somebody has kept in the conflict of a push also counts as newer."

func (k *reusedKeys) refusal(child *table, key []any) error {
	next := fault.Advise(fault.RestoreOthers, "%s For such a row, restore from a block after that push.\n"+
		"Give the newer row another key first. Or restore both tables without --deleted, which removes their newer rows: aergo restore %s %s %s",
		keptRowRemark, k.to.ID.Short(), k, child)
	return fault.Advised(fault.RevertSchemaChanged, next, "nothing was restored, because rows of %s would get another parent: the row %s of %s was deleted, and a newer row has its key",
		child, keyText(key), k)
}

func keyText(key []any) string { return strings.Join(slicesx.Map(key, sqlvalue.CellText), ", ") }

// noteMissing notes the deleted rows whose keys other rows have.
func (k *reusedKeys) noteMissing(ctx context.Context) error {
	if err := k.read(ctx); err != nil || len(k.reused) == 0 {
		return err
	}
	_, _, first, err := sqlcontract.RowKey([]byte(slices.Min(slices.Collect(maps.Keys(k.reused)))))
	if err != nil {
		return err
	}
	missing := fmt.Sprintf("Deleted rows of %s do not come back, because newer rows have their keys: %d. The first key is %s.", k, len(k.reused), keyText(first))
	k.Missing = append(k.Missing, missing)
	k.note("%s", missing)
	k.note(keptRowRemark)
	return nil
}

func (k *reusedKeys) isReused(ctx context.Context, cells []any) (bool, error) {
	key, err := k.stateKey(cells...)
	if err != nil {
		return false, err
	}
	if differs, err := k.differs(key); err != nil || !differs {
		return false, err
	}
	err = k.read(ctx)
	return k.reused[string(key)], err
}

// differs tells whether a key had a row at the block of the restore, and has one with other values now.
func (k *reusedKeys) differs(key []byte) (bool, error) {
	was, existed, err := k.then.Hash(rekey(key, k.prefix, k.oldPrefix))
	if err != nil || !existed {
		return false, err
	}
	is, exists, err := k.head.Hash(key)
	return exists && is != was, err
}

// read finds the reused keys, unless they are known.
func (k *reusedKeys) read(ctx context.Context) error {
	if k.reused != nil {
		return nil
	}
	changes := map[string][]sqlcontract.RowChange{}
	for _, prefix := range slices.CompactFunc([][]byte{k.prefix, k.oldPrefix}, bytes.Equal) {
		if err := k.addDeletionsAndInsertions(ctx, changes, prefix); err != nil {
			return err
		}
	}

	k.reused = map[string]bool{}
	guard := commit.NewGuard(k.l, k.onto, nil)
	for key, list := range changes {
		differs, err := k.differs([]byte(key))
		if err != nil {
			return err
		}
		if !differs {
			continue
		}
		earlier, _, err := k.then.Get(rekey([]byte(key), k.prefix, k.oldPrefix))
		if err != nil && !errors.Is(err, wire.ErrErased) {
			return err
		}

		// A revert or a restore inserts the row that was deleted.
		first, last := list[0], list[len(list)-1]
		isBack := bytes.Equal(last.New, first.Old) || bytes.Equal(last.New, earlier)
		if len(first.New) > 0 || isBack {
			continue
		}
		isKept, err := guard.HasRowOf(k.to.ID, []byte(key))
		if err != nil {
			return err
		}
		if !isKept {
			k.reused[key] = true
		}
	}
	return nil
}

// addDeletionsAndInsertions puts those under a prefix since the block of the restore before the later ones, by their present state key.
func (k *reusedKeys) addDeletionsAndInsertions(ctx context.Context, all map[string][]sqlcontract.RowChange, prefix []byte) error {
	return k.l.History().Changed(k.l.Store().ScanIndex, k.onto, prefix, true, func(b branch.Block) (bool, error) {
		if err := ctx.Err(); err != nil || b.Number <= k.to.Number {
			return false, err
		}
		var inBlock []sqlcontract.RowChange
		err := k.l.EachChange(b, func(_ int, rows []sqlcontract.RowChange) error {
			for _, c := range rows {
				if bytes.HasPrefix(c.Key, prefix) && (len(c.Old) == 0 || len(c.New) == 0) {
					inBlock = append(inBlock, c)
				}
			}
			return nil
		})
		for _, c := range slices.Backward(inBlock) {
			key := string(rekey(c.Key, prefix, k.prefix))
			all[key] = slices.Insert(all[key], 0, c)
		}
		return true, err
	})
}
