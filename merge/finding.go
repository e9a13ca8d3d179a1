package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// FindingKind says what is wrong with a replay.
type FindingKind string

// An edit is a deploy, ad-hoc SQL, signed row changes, or a call that an import has made. A unit is the edits of one SQL transaction or
// of one import. These kinds are about edits.
const (
	Overwritten FindingKind = "overwritten" // an edit replaces or deletes a value that its author never saw
	Omitted     FindingKind = "omitted"     // an edit is excluded, or one of its changes does not arrive
	Stale       FindingKind = "stale"       // a transaction has read other rows than the target has
	Split       FindingKind = "split"       // only a part of a unit arrives
	Dependent   FindingKind = "dependent"   // a transaction runs, although one that it depends on is excluded
	Dropped     FindingKind = "dropped"     // a deploy drops values that its author never saw, and nothing has copied them
	Twice       FindingKind = "twice"       // the target has had this change already, and would get it again
	Doubled     FindingKind = "doubled"     // an import adds rows without a key that equal new rows of the target, or replace the same rows
	Misplaced   FindingKind = "misplaced"   // a key means another row on the target
	Invalid     FindingKind = "invalid"     // the result breaks a rule that both sides keep
)

// These kinds are about the replay as a whole.
const (
	Unfit     FindingKind = "unfit"     // signed row changes do not fit the rows of the target
	Differs   FindingKind = "differs"   // the source contains the target, but the replay gives other rows than the source has
	Refused   FindingKind = "refused"   // like Differs, because the target refuses one of the transactions
	Undone    FindingKind = "undone"    // the replay would undo the choices of a merge on the source
	Erased    FindingKind = "erased"    // it would lose the rows of calls whose arguments were erased
	Orphaned  FindingKind = "orphaned"  // a transaction is to be adopted, or the target has adopted it already
	Excluded  FindingKind = "excluded"  // Terms.AllOrNothing, and a transaction is excluded
	Avoidable FindingKind = "avoidable" // Terms.Update, and a call is excluded that a merge of the upstream would keep
)

// MayAccept tells whether it can be right to bring a unit in spite of a finding of this kind.
func (k FindingKind) MayAccept() bool { return k == Dropped || k == Stale || k == Doubled }

// A Finding is one reason why a replay is not what the authors meant.
type Finding struct {
	Kind FindingKind
	Text string // a phrase; for an edit it follows the edit's name: "would run twice"

	Transaction sqlcontract.VerifiedTransaction // the one that the finding is about, if AboutEdit
	Receipt     sqlcontract.Receipt             // of Transaction, if that is excluded
	Unit        []Pick                          // all transactions of its unit
	OfImport    bool                            // that unit is an import
	// Rows has some of the rows concerned, with their conflicts.
	Rows []Row
	// Collision tells that a Choice for the only conflict in Rows settles the finding. Any other finding needs a UnitChoice.
	Collision bool
	// IfAccepted says what a UnitChoice would do to bring the unit whole, if Kind offers no such choice: "refer to the new key".
	IfAccepted string

	Differences []Difference // for Differs, Refused, Undone and Erased

	listed bool // release 1.1 has this result and lists it, so only a careful merge minds it
}

// listedRows bounds Finding.Rows.
const listedRows = 10

// AboutEdit tells whether the finding is about one edit, and not about the replay as a whole.
func (f Finding) AboutEdit() bool { return len(f.Unit) > 0 }

// onlyTimes tells whether the rows differ just as the times of their blocks do.
func (f Finding) onlyTimes() bool {
	return len(f.Differences) > 0 && !slices.ContainsFunc(f.Differences, func(d Difference) bool { return !d.OnlyTimes })
}

// A UnitChoice settles the findings about the unit of a transaction.
type UnitChoice struct {
	_           struct{} `cbor:",toarray"`
	Transaction objectstore.Hash
	Accept      bool // bring the unit in spite of its findings; otherwise leave it out
}

// The texts of the receipts of edits that a plan has excluded. They are part of the format.
const (
	restatedText            = "restated"
	restatedWithChoicesText = "restated with choices"
	restatedWithDropsText   = "restated without dropped columns"
	restatedIdleText        = "restated without an effect"
	needlessText            = "not needed"
	leftOutText             = "left out by choice"
)

// Restated tells whether a receipt is that of an excluded edit whose change has arrived in another transaction, or was not needed.
func Restated(r sqlcontract.Receipt) bool {
	return r.Code == sqlcontract.CodeMeaningChanged && isRestatedText(r.Said.Text)
}

func isRestatedText(text string) bool {
	return text == restatedText || text == needlessText || isInPart(text)
}

// RestatedInPart tells whether a receipt is that of a restated edit, some or all of whose values may not have arrived.
func RestatedInPart(r sqlcontract.Receipt) bool { return Restated(r) && isInPart(r.Said.Text) }

func isInPart(text string) bool {
	return text == restatedWithChoicesText || text == restatedWithDropsText || text == restatedIdleText
}

func isLeftOut(r sqlcontract.Receipt) bool {
	return r.Code == sqlcontract.CodeMeaningChanged && r.Said.Text == leftOutText
}

// isOmission tells whether a receipt is that of an excluded transaction whose change has not arrived. The patch of a merge only repeats the
// changes of others.
func isOmission(r sqlcontract.Receipt) bool {
	return r.Status == sqlcontract.StatusExcluded && !Restated(r) && r.Code != fault.PatchNotApplicable
}
