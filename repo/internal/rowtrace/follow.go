package rowtrace

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A follower joins the writes of each row of one contract. A row that is inserted under the key of a deleted one continues it.
type follower struct {
	prefix []byte // of the contract's state keys
	rows   []*row
	byKey  map[string]*row // by its last key, also if it is deleted
	writes int
}

type row struct {
	from, to     []byte // nil if the row does not exist then
	order        int    // of the write at whose place its net change can be made
	isPlaced     bool   // other rows may depend on that write, so a later update does not take its place
	directWrites int
	mayBeCause   bool // of an indirect write
}

func newFollower(contract string) (*follower, error) {
	prefix, err := wire.AppendKey(nil, contract)
	return &follower{prefix: prefix, byKey: map[string]*row{}}, err
}

// addChanges adds the changes between two logs, which are direct and keep their keys.
func (f *follower) addChanges(from, to rowset.Log) error {
	changes, _ := to.ReadSince(from)
	for c, err := range changes {
		if err != nil {
			return err
		}
		f.addChange(c)
	}
	return nil
}

func (f *follower) addChange(c rowset.Change) {
	var w sqlcontract.RowWrite
	if len(c.Old) > 0 {
		w.OldKey = c.Key
	}
	if len(c.New) > 0 {
		w.NewKey = c.Key
	}
	f.add(w, false)
}

func (f *follower) addStatement(writes []sqlcontract.RowWrite) {
	hasIndirect := slices.ContainsFunc(writes, func(w sqlcontract.RowWrite) bool { return w.Depth > 0 })
	for _, w := range writes {
		f.add(w, hasIndirect)
	}
}

func (f *follower) add(w sqlcontract.RowWrite, mayBeCause bool) {
	key := w.OldKey
	if key == nil {
		key = w.NewKey
	}
	if !bytes.HasPrefix(key, f.prefix) {
		return
	}
	r := f.byKey[string(key)]
	if r == nil {
		r = &row{from: w.OldKey}
		f.rows = append(f.rows, r)
	}
	if w.Moves() {
		delete(f.byKey, string(key))
		key = w.NewKey
	}
	f.byKey[string(key)] = r
	r.to = w.NewKey

	f.writes++
	isPlainUpdate := w.Depth == 0 && bytes.Equal(w.OldKey, w.NewKey)
	if !isPlainUpdate || !r.isPlaced {
		r.order = f.writes
		r.isPlaced = !isPlainUpdate
	}
	if w.Depth == 0 {
		r.directWrites++
		r.mayBeCause = r.mayBeCause || mayBeCause
	}
}

// claim returns the rows as positions among their net changes, see Trace.Claim.
func (f *follower) claim(net []rowset.Change) (rows claims.Rows) {
	positions := map[string]uint32{}
	for i, c := range net {
		positions[string(c.Key)] = uint32(i + 1)
	}
	isListed := func(r *row) bool { return positions[string(r.from)]+positions[string(r.to)] > 0 }

	// A merge leaves indirect writes to their cause. So they count as direct if the net changes may lack it, as when a deleted parent is back.
	hidesCause := slices.ContainsFunc(f.rows, func(r *row) bool { return r.mayBeCause && (r.directWrites > 1 || !isListed(r)) })

	slices.SortFunc(f.rows, func(a, b *row) int { return a.order - b.order })
	saysSomething := false
	for _, r := range f.rows {
		if !isListed(r) {
			continue
		}
		claimed := claims.Row{From: positions[string(r.from)], To: positions[string(r.to)], IsIndirect: r.directWrites == 0 && !hidesCause}
		moves := sqlcontract.RowWrite{OldKey: r.from, NewKey: r.to}.Moves()
		if moves && min(claimed.From, claimed.To) == 0 { // an equal row has taken its place, or has left it
			return nil
		}
		rows = append(rows, claimed)
		saysSomething = saysSomething || moves || claimed.IsIndirect
	}
	if !saysSomething || !rows.Explain(net) {
		return nil
	}
	return rows
}
