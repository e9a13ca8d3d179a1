package merge

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An effect is what an edit does on the target, beside what it should do there.
type effect struct {
	here    []sqlcontract.RowChange // the changes of its replay
	replay  *facts.Change           // the writes behind here, if that hides any
	failure sqlcontract.Receipt     // of its replay, if that has failed

	// rows and unchanged together are the merged change. In a Row, Base and Theirs are the versions before and after the edit on the source,
	// Ours is the present one, and Merged keeps the present value of each cell in conflict.
	rows      []Row
	unchanged []sqlcontract.RowChange // changes of the replay that are the same as on the source, or indirect

	troubled  []Row // rows with a conflict, and rows that the replay would leave otherwise than Merged
	differing []Row // rows that the replay changes otherwise than on the source; Merged has its result
	repeated  []Row // rows in which the replay finds its own result, and changes it again
	stranger  []Row // the first row that the replay takes for a deleted one with the same key

	overwrites   bool     // a troubled row would lose a value of the target
	computes     bool     // the replay computes from rows of the target, or reaches more of them
	unlike       bool     // it computes another change than on the source, and not just the same difference
	skipsRows    bool     // it does not change a row that it changed on the source
	otherRows    bool     // it changes a row that it did not change on the source
	otherParent  bool     // it gives a row no parent, or another one than its author has inserted
	otherKeys    bool     // it inserts a row under another key than on the source
	skipsUnfit   bool     // it does not change a row whose cells on the source cannot be converted
	readsChanged bool     // it selects a row by a cell that the target has changed, or computes from that cell
	isTangled    bool     // its rows take one another's keys, and cannot all move as on the source
	missesMoved  bool     // it does not find a row, because the target has changed its key
	movedParent  []byte   // the new state key of a row to which it refers by the old one, or nil
	unfit        string   // why the rows of the source have no place on the target, or ""
	emptyLookup  string   // a column for which a subquery finds no value any more, or ""
	lostColumns  []string // columns that the edit sets and the target lacks
}

func (x *effect) changesRows() bool {
	return slices.ContainsFunc(x.here, func(c sqlcontract.RowChange) bool { return isData(c.Key) })
}

// finding returns the finding about the troubled rows.
func (x *effect) finding() Finding {
	if x.overwrites {
		return Finding{Kind: Overwritten, Text: "would overwrite values that its author never saw", Rows: x.troubled}
	}
	return Finding{Kind: Omitted, Text: "would not bring all of its changes", Rows: x.troubled}
}

// rowStates has one row in four states, in the columns of the target. An edit changed it from a to b on the source, and its replay changes
// it from c to d. A row that does not exist is nil.
type rowStates struct {
	pair       *tablePair
	key        []byte // on the target
	keyThere   []byte // on the source
	present    []byte // c in the state map
	a, b, c, d []any
	onSource   bool // the edit has changed the row on the source
	replayed   bool // the replay changes it
	isMoved    bool // the target has changed its key
	isRekeyed  bool // the edit changes its key, and a and c are the row under the old one
}

// row returns the row as it is before the edit.
func (r rowStates) row() Row {
	return Row{
		Key: r.key, Contract: r.pair.contract, Table: r.pair.here, Base: r.a, Ours: r.c, Theirs: r.b, Merged: slices.Clone(r.c),
		keyThere: r.keyThere, stored: r.present, isRekeyed: r.isRekeyed,
	}
}

// differsInUntouchedCell tells whether the two sides have other values in a cell that the edit has not changed.
func (r rowStates) differsInUntouchedCell() bool {
	if r.a == nil || r.c == nil {
		return false
	}
	for i := range r.a {
		isUntouched := r.b == nil || equalCell(r.a[i], r.b[i])
		if isUntouched && !equalCell(r.a[i], r.c[i]) {
			return true
		}
	}
	return false
}

// compare returns the effect of a step whose replay makes the changes here. It does not matter whether the session has them already.
func (j *judge) compare(s *sqlcontract.Session, e *step, here []sqlcontract.RowChange) (*effect, error) {
	there, err := j.changesOnSource(e)
	if err != nil {
		return nil, err
	}
	switch {
	case sameChanges(there, here) && !j.redirects(e, there) && !e.mayBringBack(there):
		return &effect{here: here, unchanged: here}, nil
	case e.class != adHoc:
		return j.mergeRows(s, e, here)
	}
	return j.compareStatement(s, e, here)
}

func sameChanges(a, b []sqlcontract.RowChange) bool {
	return slices.EqualFunc(withoutDerived(a), withoutDerived(b), sameChange)
}

func sameChange(a, b sqlcontract.RowChange) bool { return bytes.Equal(a.Key, b.Key) && a.Same(b) }

// redirects tells whether a step means one of the kept rows. A statement for all rows means the target's row as well.
func (j *judge) redirects(e *step, changes []sqlcontract.RowChange) bool {
	if len(j.kept) == 0 || j.sweeps(e) {
		return false
	}
	return slices.ContainsFunc(changes, func(c sqlcontract.RowChange) bool { return j.kept[string(c.Key)] })
}

// eachRow calls fn for each row that a step changes on the source or in its replay. With skipSame, it adds those that change in the same
// way to x.unchanged instead. The rows are without indirect writes, see setAsideIndirect.
func (j *judge) eachRow(s *sqlcontract.Session, e *step, x *effect, skipSame bool, fn func(rowStates) error) error {
	there, err := j.changesOnSource(e)
	if err != nil {
		return err
	}
	replayed := make(map[string]*sqlcontract.RowChange, len(x.here))
	for i, c := range x.here {
		replayed[string(c.Key)] = &x.here[i]
	}

	compareDirect := func(r rowStates) error {
		if isDone, err := j.setAsideIndirect(s, e, x, &r); isDone || err != nil {
			return err
		}
		return fn(r)
	}
	visit := func(key []byte, onSource *sqlcontract.RowChange) error {
		r, err := j.statesOf(s, e, x, key, onSource, replayed)
		if cell, isUnfit := errors.AsType[unfitCell](err); isUnfit {
			x.unfit = "in " + r.pair.name() + ", " + cell.Error() + "; it can arrive if you give the column the type " + cell.onSource
			return nil
		}
		if errors.Is(err, errRedirected) {
			x.unfit = r.pair.name() + "." + r.pair.redirected[0].Name + " refers to another key on " + j.terms.Target
			return nil
		}
		if errors.Is(err, errUnreadable) {
			x.unfit = "a value of " + r.pair.name() + " is erased, or does not fit the type that its column has here; a wider type may let it arrive"
			return nil
		}
		if err != nil || r.pair == nil {
			return err
		}
		return compareDirect(r)
	}
	rekeyed, err := j.rekeyedRows(s, e, x, replayed)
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
			x.unchanged = append(x.unchanged, c)
			delete(replayed, string(c.Key))
		} else if err := visit(c.Key, &there[i]); err != nil {
			return err
		}
	}
	for _, c := range x.here {
		if replayed[string(c.Key)] == nil {
			continue
		}
		if err := visit(c.Key, nil); err != nil {
			return err
		}
	}
	return nil
}

// statesOf reads the states of a row, and removes it from replayed. The result has no pair if there is nothing to compare.
func (j *judge) statesOf(s *sqlcontract.Session, e *step, x *effect, key []byte, onSource *sqlcontract.RowChange, replayed map[string]*sqlcontract.RowChange) (rowStates, error) {
	pair, err := j.pairOf(s, e, key)
	if pair == nil {
		return rowStates{}, err
	}
	r := rowStates{pair: pair, key: key, keyThere: key, onSource: onSource != nil}
	if pair.here == nil {
		switch {
		case onSource == nil:
		case pair.hasOtherKey:
			x.unfit = pair.name() + " has another primary key on " + j.terms.Target
		case len(onSource.New) > 0:
			x.unfit = j.terms.Target + " has no table " + pair.name()
		}
		return rowStates{}, nil
	}

	if onSource != nil {
		if err := j.convertRows(pair, e); err != nil {
			return r, err
		}
		if err := r.readSource(x, *onSource); err != nil {
			isUpdate := len(onSource.Old) > 0 && len(onSource.New) > 0
			x.skipsUnfit = x.skipsUnfit || isUpdate && replayed[string(key)] == nil
			return r, err
		}
	}
	if err := j.followMove(s, e, x, &r, replayed); err != nil {
		return r, err
	}
	if err := j.followParents(s, x, &r); err != nil {
		return r, err
	}
	if err := r.readTarget(s, replayed); err != nil {
		return r, err
	}
	if e.isConverted {
		j.converted[string(r.key)] = true
	}
	if r.replayed && !j.converted[string(r.key)] {
		r.ignoreConversion()
	}
	if j.spared[string(r.key)] && r.a == nil && r.b != nil && sameRow(r.b, r.c) { // the source has it again, and it has never left here
		r.a = r.b
	}
	j.noteTwin(e, r)
	input, err := j.changedInput(e, r, onSource)
	if err != nil {
		return r, err
	}
	if input != "" {
		x.skipsUnfit = true
		x.unfit = "a migration converts its values by " + pair.name() + "." + input + ", which " + j.terms.Target + " has changed in that row"
		return rowStates{}, nil
	}
	why, err := j.whyNotFollowed(e, r)
	if err != nil {
		return r, err
	}
	if why != "" {
		x.skipsUnfit, x.unfit = true, why
		return rowStates{}, nil
	}
	return r, nil
}

// whyNotFollowed says why the change of a row that the target lacks is neither done nor a conflict of that row. Otherwise it returns "".
func (j *judge) whyNotFollowed(e *step, r rowStates) (string, error) {
	isMissing := r.a != nil && r.c == nil && !r.replayed
	switch {
	case !isMissing, j.sweeps(e):
		return "", nil
	case r.pair.hasOtherKey:
		return j.terms.Target + " has deleted that row of " + r.pair.name() + ", or has changed a cell of its new primary key", nil
	case r.pair.isRewritten && r.b != nil: // a choice would bring the row back with its old values
		return j.terms.Target + " has deleted that row of " + r.pair.name() + ", and has migrated the others", nil
	case !r.pair.isRewritten:
		return "", nil
	}

	last, err := j.target.lastWrite(j.Target, r.key, func(w rowWrite) bool { return len(w.New) == 0 })
	if last == nil || last.header.Kind != sqlcontract.KindDeploy {
		return "", err
	}
	return "a migration of " + j.terms.Target + " has changed the key of that row of " + r.pair.name() + ", or has deleted it", nil
}

// readSource sets a, b and the key.
func (r *rowStates) readSource(x *effect, change sqlcontract.RowChange) error {
	old, err := decodeCells(r.pair.there, change.Old)
	if err != nil {
		return err
	}
	new, err := decodeCells(r.pair.there, change.New)
	if err != nil {
		return err
	}
	if r.pair.isRedirected(old, new) {
		return errRedirected
	}
	for _, name := range r.pair.lostChanges(old, new) {
		if !slices.Contains(x.lostColumns, name) {
			x.lostColumns = append(x.lostColumns, name)
		}
	}

	if r.a, err = r.pair.placed(old, r.pair.converted.of(change.Key, change.Old), false); err != nil {
		return err
	}
	if r.b, err = r.pair.placed(new, r.pair.converted.of(change.Key, change.New), old == nil); err != nil {
		return err
	}
	if column := r.absorbedColumn(old, new); column != "" {
		x.unfit = "a migration would overwrite its change of " + r.pair.name() + "." + column
	}
	r.key, err = r.pair.keyHere(change.Key)
	return err
}

// readTarget sets c and d.
func (r *rowStates) readTarget(s *sqlcontract.Session, replayed map[string]*sqlcontract.RowChange) (err error) {
	change := replayed[string(r.key)]
	delete(replayed, string(r.key))
	if r.replayed = change != nil; r.replayed {
		r.present = change.Old
	} else if r.present, err = s.Row(r.key); err != nil {
		return asUnreadable(err)
	}

	if r.c, err = decodeCells(r.pair.here, r.present); err != nil || !r.replayed {
		r.d = r.c
		return err
	}
	r.d, err = decodeCells(r.pair.here, change.New)
	return err
}

// sameRow tells whether two rows are equal, or both missing.
func sameRow(a, b []any) bool {
	return (a == nil) == (b == nil) && slices.EqualFunc(a, b, equalCell)
}

// inConflict returns a row with a conflict of the whole row.
func inConflict(row Row, kind Kind) Row {
	row.Conflicts = []Conflict{{Kind: kind, Column: WholeRow}}
	return row
}

// replacesValues tells whether changes do more than fill empty cells.
func replacesValues(s *sqlcontract.Session, changes []sqlcontract.RowChange) (bool, error) {
	for _, c := range changes {
		if !isData(c.Key) {
			continue
		}
		table, old, new, err := decodeChange(s, c)
		if table == nil || err != nil {
			return true, ignoreUnreadable(err)
		}
		if old == nil || new == nil {
			return true, nil
		}
		for i, cell := range old {
			if cell != nil && !equalCell(cell, new[i]) {
				return true, nil
			}
		}
	}
	return false, nil
}

// decodeChange decodes a change with the table that the session has now, which may be nil.
func decodeChange(s *sqlcontract.Session, c sqlcontract.RowChange) (table *sqlcontract.Table, old, new []any, err error) {
	contract, name, _, err := sqlcontract.RowKey(c.Key)
	if err != nil {
		return nil, nil, nil, err
	}
	if table, err = tableOf(s)(contract, name); table == nil {
		return nil, nil, nil, err
	}
	if old, err = decodeCells(table, c.Old); err != nil {
		return nil, nil, nil, err
	}
	new, err = decodeCells(table, c.New)
	return table, old, new, err
}
