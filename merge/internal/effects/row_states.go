package effects

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablepair"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The two runs of a step cannot be compared as they are stored: the branch has set goods.price of 'jam', but main has renamed that column
// and calls the row 'plum jam'. This file reads each changed row in the columns and under the key that it has on the target.

// RowStates has one row in four states, in the columns of the target. An edit changed it from Base to Theirs on the source, and its replay changes
// it from Ours to Result. A row that does not exist is nil.
type RowStates struct {
	pair                       *tablepair.Pair
	Key                        []byte // on the target
	keyThere                   []byte // on the source
	present                    []byte // Ours as it is stored
	Base, Theirs, Ours, Result []any
	onSource                   bool // the edit has changed the row on the source
	replayed                   bool // the replay changes it
	isMoved                    bool // the target has changed its key
	isPlaced                   bool // a choice to keep both rows has given it its key on the target
	getsMovedParent            bool // the edit changes it, and the target has changed the key of its parent
	keysCollide                bool // the edit gives it this key, and the target has given it another one
	isRekeyed                  bool // the edit changes its key, and Base and Ours are the row under the old one
}

// EachRow calls fn for each row that a step changes on the source or in its replay, which is x.Here. With skipSame, it adds the rows that
// change in the same way to x.Unchanged instead. fn sees no indirect writes, and no rows that do not fit the target; x.Unfit tells of those.
func (comp *Comparer) EachRow(s *sqlcontract.Session, e *incoming.Step, x *Effect, skipSame bool, fn func(RowStates) error) error {
	there, err := e.Changes()
	if err != nil {
		return err
	}
	replayed := make(map[string]*sqlcontract.RowChange, len(x.Here)) // the changes of the replay that are still to be visited
	for i, c := range x.Here {
		replayed[string(c.Key)] = &x.Here[i]
	}

	var compared [][]byte
	compareDirect := func(r RowStates) error {
		if isDone, err := comp.setAsideIndirect(s, e, x, &r); isDone || err != nil {
			return err
		}
		compared = append(compared, r.Key)
		return fn(r)
	}
	visit := func(key []byte, onSource *sqlcontract.RowChange) error {
		r, err := comp.statesOf(s, e, x, key, onSource, replayed)
		if errors.Is(err, tablerow.ErrUnreadable) {
			x.Unfit = comp.whyUnreadable(r.pair, err)
			return nil
		}
		if err != nil || r.pair == nil {
			return err
		}
		return compareDirect(r)
	}

	// First come the rows whose keys the step changes, because their states come from two keys.
	rekeyed, err := comp.rekeyedRows(s, e, x, replayed)
	if err != nil {
		return err
	}
	for _, key := range slices.Sorted(maps.Keys(rekeyed)) {
		if err := compareDirect(rekeyed[key]); err != nil {
			return err
		}
	}

	// Then come the other rows that it has changed on the source.
	for i, c := range there {
		if _, isRekeyed := rekeyed[string(c.Key)]; isRekeyed {
			continue
		}
		if here := replayed[string(c.Key)]; skipSame && here != nil && c.Same(*here) {
			x.Unchanged = append(x.Unchanged, c)
			delete(replayed, string(c.Key))
		} else if err := visit(c.Key, &there[i]); err != nil {
			return err
		}
	}

	// What is left has changed only in the replay.
	for _, c := range x.Here {
		if replayed[string(c.Key)] == nil {
			continue
		}
		if err := visit(c.Key, nil); err != nil {
			return err
		}
	}

	if len(x.formerKeys) > 0 && hasDuplicates(compared) { // a moved row has the key that the step gives to another one
		x.IsTangled = true
	}
	return nil
}

// whyUnreadable explains to the user an ErrUnreadable about a row of a table.
func (comp *Comparer) whyUnreadable(pair *tablepair.Pair, err error) string {
	if cell, isUnfit := errors.AsType[tablepair.UnfitCell](err); isUnfit {
		return "in " + pair.Name() + ", " + cell.Error() + "; it can arrive if you give the column the type " + cell.OnSource
	}
	if errors.Is(err, errRedirected) {
		return pair.Name() + "." + pair.Redirected[0].Name + " refers to another key on " + comp.Terms.Target
	}
	return "a value of " + pair.Name() + " is erased, or does not fit the type that its column has here; a wider type may let it arrive"
}

// errRedirected is the ErrUnreadable of a reference of the source that the target has redirected.
var errRedirected = fmt.Errorf("a foreign key refers to other columns: %w", tablerow.ErrUnreadable)

// statesOf reads the states of a row, and removes it from replayed. onSource is nil if only the replay changes the row. The result has no
// pair if there is nothing to compare; if the row's change is lost that way, x.Unfit says why.
func (comp *Comparer) statesOf(s *sqlcontract.Session, e *incoming.Step, x *Effect, key []byte, onSource *sqlcontract.RowChange, replayed map[string]*sqlcontract.RowChange) (RowStates, error) {
	pair, err := comp.pairs.Of(s, e, key)
	if pair == nil {
		return RowStates{}, err
	}
	if pair.Here == nil { // the target has no place for the row
		switch {
		case onSource == nil:
		case pair.HasOtherKey:
			x.Unfit = pair.Name() + " has another primary key on " + comp.Terms.Target
		case len(onSource.New) > 0:
			x.Unfit = comp.Terms.Target + " has no table " + pair.Name()
		}
		return RowStates{}, nil
	}

	r := RowStates{pair: pair, Key: key, keyThere: key, onSource: onSource != nil}
	if onSource != nil {
		if err := pair.ConvertRows(e); err != nil {
			return r, err
		}
		if err := r.readSource(x, *onSource); err != nil {
			isUpdate := len(onSource.Old) > 0 && len(onSource.New) > 0
			x.SkipsUnfit = x.SkipsUnfit || isUpdate && replayed[string(key)] == nil
			return r, err
		}
	}
	if err := comp.translate(s, e, x, &r); err != nil {
		return r, err
	}
	if r.isMoved {
		x.noteFormerKey(r.keyThere)
	}
	if err := r.readTarget(s, replayed); err != nil {
		return r, err
	}

	if comp.converts[e] {
		comp.converted[string(r.Key)] = true
	}
	if r.replayed && !comp.converted[string(r.Key)] {
		r.ignoreConversion()
	}
	insertsSameRow := r.Base == nil && r.Theirs != nil && tablerow.Same(r.Theirs, r.Ours)
	if insertsSameRow && comp.spared[string(r.Key)] { // the source has it again, and it has never left the target
		r.Base = r.Theirs
	}
	comp.noteTwin(e, r)

	why, err := comp.whyNotConverted(e, r, onSource)
	if err != nil {
		return r, err
	}
	if why != "" {
		x.SkipsUnfit, x.Unfit = true, why
		return RowStates{}, nil
	}
	return r, nil
}

// readSource sets Base, Theirs and the key.
func (r *RowStates) readSource(x *Effect, change sqlcontract.RowChange) error {
	old, err := tablerow.Decode(r.pair.There, change.Old)
	if err != nil {
		return err
	}
	new, err := tablerow.Decode(r.pair.There, change.New)
	if err != nil {
		return err
	}
	if r.pair.IsRedirected(old, new) {
		return errRedirected
	}
	for _, name := range r.pair.LostChanges(old, new) {
		if !slices.Contains(x.LostColumns, name) {
			x.LostColumns = append(x.LostColumns, name)
		}
	}

	if r.Base, err = r.pair.Placed(old, r.pair.Converted.Of(change.Key, change.Old), false); err != nil {
		return err
	}
	if r.Theirs, err = r.pair.Placed(new, r.pair.Converted.Of(change.Key, change.New), old == nil); err != nil {
		return err
	}
	if column := r.absorbedColumn(old, new); column != "" {
		x.Unfit = "a migration would overwrite its change of " + r.pair.Name() + "." + column
	}
	r.Key, err = r.pair.KeyHere(change.Key)
	return err
}

// readTarget sets Ours and Result, and removes the row from replayed.
func (r *RowStates) readTarget(s *sqlcontract.Session, replayed map[string]*sqlcontract.RowChange) (err error) {
	change := replayed[string(r.Key)]
	delete(replayed, string(r.Key))
	r.replayed = change != nil
	if r.replayed {
		r.present = change.Old
	} else if r.present, err = s.Row(r.Key); err != nil {
		return tablerow.AsUnreadable(err)
	}

	r.Ours, err = tablerow.Decode(r.pair.Here, r.present)
	if err != nil || !r.replayed {
		r.Result = r.Ours
		return err
	}
	r.Result, err = tablerow.Decode(r.pair.Here, change.New)
	return err
}

// Row returns the row as it is before the edit.
func (r RowStates) Row() tablerow.Row {
	return tablerow.Row{
		Key: r.Key, Contract: r.pair.Contract, Table: r.pair.Here, Base: r.Base, Ours: r.Ours, Theirs: r.Theirs, Merged: slices.Clone(r.Ours),
		KeyThere: r.keyThere, Stored: r.present, IsRekeyed: r.isRekeyed,
	}
}

// differsInUntouchedCell tells whether the two sides have other values in a cell that the edit has not changed.
func (r RowStates) differsInUntouchedCell() bool {
	if r.Base == nil || r.Ours == nil {
		return false
	}
	for i := range r.Base {
		isUntouched := r.Theirs == nil || sqlcontract.SameCell(r.Base[i], r.Theirs[i])
		if isUntouched && !sqlcontract.SameCell(r.Base[i], r.Ours[i]) {
			return true
		}
	}
	return false
}

func hasDuplicates(keys [][]byte) bool {
	slices.SortFunc(keys, bytes.Compare)
	return len(slices.CompactFunc(keys, bytes.Equal)) < len(keys)
}
