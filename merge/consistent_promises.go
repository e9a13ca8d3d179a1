package merge

import (
	"errors"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A merge by cell brings rows without running the calls that wrote them. Some rows promise that a whole call has run: another ledger takes
// the record of a transfer as proof that the coins were paid here. This file refuses a merge by cell that could break such a promise, or
// would mix the storage of a Solidity contract (docs/decisions/merging.md). A replay can still merge these branches.

func errNeedsReplay(why string, args ...any) error {
	return fault.New(fault.NotMergeableByCell, "Merge automatically, which runs the calls again: aergo merge SRC --automatic", why, args...)
}

// checkTakenRows refuses a source whose calls have used rows of other ledgers since the merge base. Such a call was judged by the time, the
// links and the limits of its branch. A payment that arrived on the source in time may have gone back to its sender since, because the
// target lacked it.
func (in Input) checkTakenRows(base, theirs *prolly.Map) error {
	same, err := in.Engine.SameTaken(base.Root(), theirs.Root())
	if err == nil && !same {
		err = errNeedsReplay("calls on the source used rows of other ledgers, and what they wrote is valid only on their own branch, so their rows cannot be merged by cell")
	}
	return err
}

// touch is what a merge does to the rows of one contract.
type touch struct {
	brings  bool // it changes a row of the target
	appends bool // a side has changed an APPEND ONLY table
	decides bool // it has a conflict or a choice

	ours, theirs bool // this side has changed a row
}

func (t touch) with(r Row) touch {
	return touch{t.brings || !tablerow.Same(r.Ours, r.Merged), t.appends || r.Table.AppendOnly, t.decides || len(r.Conflicts) > 0,
		t.ours || r.Unknown != nil || !tablerow.Same(r.Base, r.Ours), t.theirs || r.Unknown != nil || !tablerow.Same(r.Base, r.Theirs)}
}

// checkPromises protects the contracts that say OWNER MAY NOT (WRITE) and have APPEND ONLY tables. Another ledger takes such a row as proof
// that a whole action of the present version has run. So nobody may resolve conflicts beside new rows of these tables, and no other version
// may have written the source's rows. A Solidity contract merges only if at most one side has changed it.
func (in Input) checkPromises(s *sqlcontract.Session, p Plan, theirs *prolly.Map) error {
	touched := maps.Clone(p.touches)
	for _, c := range p.choices {
		if name, _, _, err := sqlcontract.RowKey(c.Key); err == nil && touched[name] != (touch{}) {
			t := touched[name]
			t.brings, t.decides = t.brings || t.appends, true
			touched[name] = t
		}
	}
	for _, name := range slices.Sorted(maps.Keys(touched)) {
		merged, _, version, err := s.Contract(name)
		if err != nil {
			return err
		}
		t := touched[name]
		// Two transfers of the same 60 tokens leave the same balance on both sides, so the slots would merge without a conflict.
		if merged.EVM != nil && (t.ours && t.theirs || t.decides) {
			return errNeedsReplay("both branches changed the Solidity contract %s, and only its code knows which slots of its storage belong together", name)
		}
		if merged.OwnerMay("WRITE") || merged.EVM == nil && !slices.ContainsFunc(merged.Tables, func(t *sqlcontract.Table) bool { return t.AppendOnly }) {
			continue
		}
		if t.appends && t.decides { // a choice could keep the sent row and drop the payment
			return errNeedsReplay("contract %s says OWNER MAY NOT (WRITE) and has new APPEND ONLY rows, so nobody may resolve its conflicts", name)
		}
		if !t.brings {
			continue
		}
		// On a branch, the owner could write rows with an earlier version, or with one whose deploy the merge excludes.
		there, err1 := in.Engine.Contracts(theirs.Root())
		source, err2 := in.Engine.ContractIn(theirs.Get, name)
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		if version != 1 || there[name].Version != 1 || source.Code != merged.Code {
			return errNeedsReplay("contract %s says OWNER MAY NOT (WRITE) and has had several versions, so only the current version may write its rows", name)
		}
	}
	return nil
}
