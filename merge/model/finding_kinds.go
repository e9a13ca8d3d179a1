package model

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
	Differs   FindingKind = "differs"   // the source contains the target or has a merge by cell, and the replay gives other rows than it has
	Refused   FindingKind = "refused"   // like Differs, because the target refuses one of the transactions
	Undone    FindingKind = "undone"    // the replay would undo the choices of a merge on the source
	Erased    FindingKind = "erased"    // it would lose the rows of calls whose arguments were erased
	Orphaned  FindingKind = "orphaned"  // a transaction is to be adopted, or the target has adopted it already
	Excluded  FindingKind = "excluded"  // Terms.AllOrNothing, and a transaction is excluded
	TwoKeys   FindingKind = "two keys"  // the choice Both has given a row of one side another key on the other side
	Avoidable FindingKind = "avoidable" // Terms.Update, and a call is excluded that a merge of the upstream would keep
)

// MayAccept tells whether it can be right to bring a unit in spite of a finding of this kind.
func (k FindingKind) MayAccept() bool { return k == Dropped || k == Stale || k == Doubled }
