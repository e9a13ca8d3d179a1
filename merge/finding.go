package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A finding is the reason why a plan does not accept a replay as it is, such as an UPDATE that would overwrite a price which its author
// never saw. The stages make findings in the internal form of package finding. This file has the public form, and converts to it.

// FindingKind says what is wrong with a replay.
type FindingKind = model.FindingKind

// An edit is a deploy, ad-hoc SQL, signed row changes, or a call that an import has made. A unit is the edits of one SQL transaction or
// of one import. These kinds are about edits.
const (
	Overwritten = model.Overwritten // an edit replaces or deletes a value that its author never saw
	Omitted     = model.Omitted     // an edit is excluded, or one of its changes does not arrive
	Stale       = model.Stale       // a transaction has read other rows than the target has
	Split       = model.Split       // only a part of a unit arrives
	Dependent   = model.Dependent   // a transaction runs, although one that it depends on is excluded
	Dropped     = model.Dropped     // a deploy drops values that its author never saw, and nothing has copied them
	Twice       = model.Twice       // the target has had this change already, and would get it again
	Doubled     = model.Doubled     // an import adds rows without a key that equal new rows of the target, or replace the same rows
	Misplaced   = model.Misplaced   // a key means another row on the target
	Invalid     = model.Invalid     // the result breaks a rule that both sides keep
)

// These kinds are about the replay as a whole.
const (
	Unfit     = model.Unfit     // signed row changes do not fit the rows of the target
	Differs   = model.Differs   // the source contains the target or has a merge by cell, and the replay gives other rows than it has
	Refused   = model.Refused   // like Differs, because the target refuses one of the transactions
	Undone    = model.Undone    // the replay would undo the choices of a merge on the source
	Erased    = model.Erased    // it would lose the rows of calls whose arguments were erased
	Orphaned  = model.Orphaned  // a transaction is to be adopted, or the target has adopted it already
	Excluded  = model.Excluded  // Terms.AllOrNothing, and a transaction is excluded
	TwoKeys   = model.TwoKeys   // the choice Both has given a row of one side another key on the other side
	Avoidable = model.Avoidable // Terms.Update, and a call is excluded that a merge of the upstream would keep
)

// A Finding is one reason why a replay is not what the authors meant.
type Finding struct {
	Kind FindingKind
	Text string // a phrase; for an edit it follows the edit's name: "would run twice"

	Transaction sqlcontract.VerifiedTransaction // the one that the finding is about, if AboutEdit
	Receipt     sqlcontract.Receipt             // of Transaction, if that is excluded
	Unit        []Pick                          // all transactions of its unit
	OfImport    bool                            // that unit is an import
	IsJoined    bool                            // a merge or a push has made that unit of separate commits of a plain database
	// Rows has some of the rows concerned, with their conflicts.
	Rows []Row
	// Collision tells that a Choice for the only conflict in Rows settles the finding. Any other finding needs a UnitChoice.
	Collision bool
	// IfAccepted says what a UnitChoice would do to bring the unit whole, if Kind offers no such choice: "overwrite the cells that it sets".
	IfAccepted string

	Differences []Difference // for Differs, Refused, Undone and Erased
	// MergeFirst is a block of the source that ends a finding of the kind TwoKeys if the target merges it first. It may be zero.
	MergeFirst objectstore.Hash
}

// AboutEdit tells whether the finding is about one edit, and not about the replay as a whole.
func (f Finding) AboutEdit() bool { return len(f.Unit) > 0 }

// onlyTimes tells whether the rows differ just as the times of their blocks do.
func (f Finding) onlyTimes() bool {
	return len(f.Differences) > 0 && !slices.ContainsFunc(f.Differences, func(d Difference) bool { return !d.OnlyTimes })
}

// publish returns the findings of a plan for the callers of this package.
func publish(found []finding.Finding) (findings []Finding) {
	picks := map[*incoming.Unit][]Pick{}
	for _, f := range found {
		next := Finding{Kind: f.Kind, Text: f.Text, Receipt: f.Receipt, Collision: f.Collision, IfAccepted: f.IfAccepted}
		for _, row := range f.Rows {
			next.Rows = append(next.Rows, rowOf(row))
		}
		if f.Step != nil {
			u := f.Step.Unit
			if picks[u] == nil {
				picks[u] = u.Picks()
			}
			next.Transaction, next.Unit = f.Step.Transaction, picks[u]
			next.IsJoined = u.IsJoined
			next.OfImport = u.Imports() && !f.Collision
		}
		findings = append(findings, next)
	}
	return findings
}

// A UnitChoice settles the findings about the unit of a transaction.
type UnitChoice = model.UnitChoice

// Restated tells whether a receipt is that of an excluded edit whose change has arrived in another transaction, or was not needed.
func Restated(r sqlcontract.Receipt) bool { return verdict.Restated(r) }

// RestatedInPart tells whether a receipt is that of a restated edit, some or all of whose values may not have arrived.
func RestatedInPart(r sqlcontract.Receipt) bool { return verdict.RestatedInPart(r) }

// IsLost tells whether a merge has excluded work that its target lacks, although nobody has chosen to leave it out.
func IsLost(h sqlcontract.Header, r sqlcontract.Receipt) bool { return verdict.IsLost(h, r) }
