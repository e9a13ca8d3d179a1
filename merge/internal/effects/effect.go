package effects

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablepair"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An Effect is what an edit does on the target, beside what it should do there.
type Effect struct {
	Here    []sqlcontract.RowChange // the changes of its replay
	Replay  *facts.Change           // the writes behind here, if that hides any
	Failure sqlcontract.Receipt     // of its replay, if that has failed

	// Rows and unchanged together are the merged change. In a Row, Base and Theirs are the versions before and after the edit on the source,
	// Ours is the present one, and Merged keeps the present value of each cell in conflict.
	Rows      []tablerow.Row
	Unchanged []sqlcontract.RowChange // changes of the replay that are the same as on the source, or indirect

	Troubled  []tablerow.Row // rows with a conflict, and rows that the replay would leave otherwise than Merged
	Differing []tablerow.Row // rows that the replay changes otherwise than on the source; Merged has its result
	Repeated  []tablerow.Row // rows in which the replay finds its own result, and changes it again
	Stranger  []tablerow.Row // the first row that the replay takes for a deleted one with the same key

	IsTranslated  bool     // Rows come from the changes on the source, and no statement has looked them up here
	Overwrites    bool     // a troubled row would lose a value of the target
	Computes      bool     // the replay computes from rows of the target, or reaches more of them
	Unlike        bool     // it computes another change than on the source, and not just the same difference
	SkipsRows     bool     // it does not change a row that it changed on the source
	OtherRows     bool     // it changes a row that it did not change on the source
	OtherParent   bool     // it gives a row no parent, or another one than its author has inserted
	OtherKeys     bool     // it inserts a row under another key than on the source
	SkipsUnfit    bool     // it does not change a row whose cells on the source cannot be converted
	ReadsChanged  bool     // it selects a row by a cell that the target has changed, or computes from that cell
	IsTangled     bool     // its rows take one another's keys, and cannot all move as on the source
	ReachesUnseen bool     // its statements change a row that they did not change on the source, other than under the former key of a moved row
	MissesMoved   bool     // it does not find a row, because the target has changed its key
	Unfit         string   // why the rows of the source have no place on the target, or ""
	EmptyLookup   string   // a column for which a subquery finds no value any more, or ""
	LostColumns   []string // columns that the edit sets and the target lacks

	formerKeys map[string]bool // the keys on the source of those of its rows that the target has moved
}

func (x *Effect) noteFormerKey(key []byte) {
	if x.formerKeys == nil {
		x.formerKeys = map[string]bool{}
	}
	x.formerKeys[string(key)] = true
}

// ChangesRows tells whether the replay changes a row of data.
func (x *Effect) ChangesRows() bool {
	return slices.ContainsFunc(x.Here, func(c sqlcontract.RowChange) bool { return tablerow.IsData(c.Key) })
}

// Finding returns the finding about the troubled rows.
func (x *Effect) Finding() finding.Finding {
	if x.Overwrites {
		return finding.Finding{Kind: model.Overwritten, Cause: finding.Overwrite, Text: "would overwrite values that its author never saw", Rows: x.Troubled}
	}
	return finding.Finding{Kind: model.Omitted, Cause: finding.MissedChange, Text: "would not bring all of its changes", Rows: x.Troubled}
}

// RowStates has one row in four states, in the columns of the target. An edit changed it from Base to Theirs on the source, and its replay changes
// it from Ours to Result. A row that does not exist is nil.
type RowStates struct {
	pair                       *tablepair.Pair
	Key                        []byte // on the target
	keyThere                   []byte // on the source
	present                    []byte // Ours in the state map
	Base, Theirs, Ours, Result []any
	onSource                   bool // the edit has changed the row on the source
	replayed                   bool // the replay changes it
	isMoved                    bool // the target has changed its key
	keysCollide                bool // the edit gives it this key, and the target has given it another one
	isRekeyed                  bool // the edit changes its key, and Base and Ours are the row under the old one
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

// Compare returns the effect of a step whose replay makes the changes here. It does not matter whether the session has them already.
func (comp *Comparer) Compare(s *sqlcontract.Session, e *incoming.Step, here []sqlcontract.RowChange) (*Effect, error) {
	there, err := e.Changes()
	if err != nil {
		return nil, err
	}
	switch {
	case tablerow.SameChanges(there, here) && !comp.Redirects(e, there) && !e.MayBringBack(there):
		return &Effect{Here: here, Unchanged: here}, nil
	case e.Class != incoming.AdHoc:
		return comp.MergeRows(s, e, here)
	}
	return comp.CompareStatement(s, e, here)
}

// Redirects tells whether a step means one of the kept rows. A statement for all rows means the target's row as well.
func (comp *Comparer) Redirects(e *incoming.Step, changes []sqlcontract.RowChange) bool {
	if len(comp.decided.Kept) == 0 || e.Sweeps() {
		return false
	}
	return slices.ContainsFunc(changes, func(c sqlcontract.RowChange) bool { return comp.decided.Kept[string(c.Key)] })
}

// EachRow calls fn for each row that a step changes on the source or in its replay. With skipSame, it adds those that change in the same
// way to x.unchanged instead. The rows are without indirect writes, see setAsideIndirect.
func (comp *Comparer) EachRow(s *sqlcontract.Session, e *incoming.Step, x *Effect, skipSame bool, fn func(RowStates) error) error {
	there, err := e.Changes()
	if err != nil {
		return err
	}
	replayed := make(map[string]*sqlcontract.RowChange, len(x.Here))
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
		if cell, isUnfit := errors.AsType[tablepair.UnfitCell](err); isUnfit {
			x.Unfit = "in " + r.pair.Name() + ", " + cell.Error() + "; it can arrive if you give the column the type " + cell.OnSource
			return nil
		}
		if errors.Is(err, errRedirected) {
			x.Unfit = r.pair.Name() + "." + r.pair.Redirected[0].Name + " refers to another key on " + comp.Terms.Target
			return nil
		}
		if errors.Is(err, tablerow.ErrUnreadable) {
			x.Unfit = "a value of " + r.pair.Name() + " is erased, or does not fit the type that its column has here; a wider type may let it arrive"
			return nil
		}
		if err != nil || r.pair == nil {
			return err
		}
		return compareDirect(r)
	}
	rekeyed, err := comp.rekeyedRows(s, e, x, replayed)
	if err != nil {
		return err
	}
	for _, key := range slices.Sorted(maps.Keys(rekeyed)) {
		if err := compareDirect(rekeyed[key]); err != nil {
			return err
		}
	}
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

// statesOf reads the states of a row, and removes it from replayed. The result has no pair if there is nothing to compare.
func (comp *Comparer) statesOf(s *sqlcontract.Session, e *incoming.Step, x *Effect, key []byte, onSource *sqlcontract.RowChange, replayed map[string]*sqlcontract.RowChange) (RowStates, error) {
	pair, err := comp.pairs.Of(s, e, key)
	if pair == nil {
		return RowStates{}, err
	}
	r := RowStates{pair: pair, Key: key, keyThere: key, onSource: onSource != nil}
	if pair.Here == nil {
		switch {
		case onSource == nil:
		case pair.HasOtherKey:
			x.Unfit = pair.Name() + " has another primary key on " + comp.Terms.Target
		case len(onSource.New) > 0:
			x.Unfit = comp.Terms.Target + " has no table " + pair.Name()
		}
		return RowStates{}, nil
	}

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
	if comp.decided.Converts[e] {
		comp.converted[string(r.Key)] = true
	}
	if r.replayed && !comp.converted[string(r.Key)] {
		r.ignoreConversion()
	}
	if comp.decided.Spared[string(r.Key)] && r.Base == nil && r.Theirs != nil && tablerow.Same(r.Theirs, r.Ours) { // the source has it again, and it has never left here
		r.Base = r.Theirs
	}
	comp.noteTwin(e, r)
	input, err := comp.changedInput(e, r, onSource)
	if err != nil {
		return r, err
	}
	if input != "" {
		x.SkipsUnfit = true
		x.Unfit = "a migration converts its values by " + pair.Name() + "." + input + ", which " + comp.Terms.Target + " has changed in that row"
		return RowStates{}, nil
	}
	why, err := comp.whyNotFollowed(e, r)
	if err != nil {
		return r, err
	}
	if why != "" {
		x.SkipsUnfit, x.Unfit = true, why
		return RowStates{}, nil
	}
	return r, nil
}

// whyNotFollowed says why the change of a row that the target lacks is neither done nor a conflict of that row. Otherwise it returns "".
func (comp *Comparer) whyNotFollowed(e *incoming.Step, r RowStates) (string, error) {
	isMissing := r.Base != nil && r.Ours == nil && !r.replayed
	switch {
	case !isMissing, e.Sweeps():
		return "", nil
	case r.pair.HasOtherKey:
		return comp.Terms.Target + " has deleted that row of " + r.pair.Name() + ", or has changed a cell of its new primary key", nil
	case r.pair.IsRewritten && r.Theirs != nil: // a choice would bring the row back with its old values
		return comp.Terms.Target + " has deleted that row of " + r.pair.Name() + ", and has migrated the others", nil
	case !r.pair.IsRewritten:
		return "", nil
	}

	last, err := comp.Target.LastWrite(comp.Past.Target, r.Key, func(w lineage.Write) bool { return len(w.New) == 0 })
	if last == nil || last.Header.Kind != sqlcontract.KindDeploy {
		return "", err
	}
	return "a migration of " + comp.Terms.Target + " has changed the key of that row of " + r.pair.Name() + ", or has deleted it", nil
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

// readTarget sets Ours and Result.
func (r *RowStates) readTarget(s *sqlcontract.Session, replayed map[string]*sqlcontract.RowChange) (err error) {
	change := replayed[string(r.Key)]
	delete(replayed, string(r.Key))
	if r.replayed = change != nil; r.replayed {
		r.present = change.Old
	} else if r.present, err = s.Row(r.Key); err != nil {
		return tablerow.AsUnreadable(err)
	}

	if r.Ours, err = tablerow.Decode(r.pair.Here, r.present); err != nil || !r.replayed {
		r.Result = r.Ours
		return err
	}
	r.Result, err = tablerow.Decode(r.pair.Here, change.New)
	return err
}

// ReplacesValues tells whether changes do more than fill empty cells.
func ReplacesValues(s *sqlcontract.Session, changes []sqlcontract.RowChange) (bool, error) {
	for _, c := range changes {
		if !tablerow.IsData(c.Key) {
			continue
		}
		table, old, new, err := tablerow.DecodeChange(s, c)
		if table == nil || err != nil {
			return true, tablerow.IgnoreUnreadable(err)
		}
		if old == nil || new == nil {
			return true, nil
		}
		for i, cell := range old {
			if cell != nil && !sqlcontract.SameCell(cell, new[i]) {
				return true, nil
			}
		}
	}
	return false, nil
}

func hasDuplicates(keys [][]byte) bool {
	slices.SortFunc(keys, bytes.Compare)
	return len(slices.CompactFunc(keys, bytes.Equal)) < len(keys)
}
