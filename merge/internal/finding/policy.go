package finding

import (
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/model"
)

// A Cause names a loss with which a plain merge may complete, because a released merge has done so. The merge then lists the loss.
type Cause int

// The causes. The table in this file says for which steps they count.
const (
	Overwrite        Cause = iota + 1 // the step replaces or deletes a value that its author never saw
	MissedChange                      // it runs, but one of its changes does not arrive
	Failure                           // it fails on the rows or the schema of the target
	Refusal                           // the target refuses it for another reason, such as a missing right
	LostRevert                        // it is a revert that no longer fits
	OtherMeaning                      // the guard stops it
	OtherParent                       // it gives a row another parent, or none
	TangledKeys                       // it gives rows one another's keys, and the target has changed one of them
	EmptyLookup                       // a subquery of it finds no value any more
	AgreedCell                        // it overwrites a value that both sides have set
	DeletedTwin                       // it deletes a row that both sides have inserted
	DoubledRows                       // it adds or replaces rows without a key that the target has too
	Repetition                        // it changes values that have its result already, and is no migration
	DoneAlready                       // it is waiting work that fails because the target has its change
	PickedEarly                       // the target has picked it before earlier edits, which undo it
	RevertedHere                      // the target has picked it and reverted it
	ChangedType                       // it is a person's deploy, whose new type changes a value of the target
	DefaultOnEngine1                  // it inserts a default that the target has converted, and engine 1 cannot restate it
)

// subjects is a set of kinds of steps.
type subjects uint8

const (
	statements   subjects = 1 << iota // ad-hoc SQL
	imports                           // the calls that an import has made
	restatedRows                      // the row changes that a merge or an import has signed in an author's place
	otherSteps                        // calls, deploys, commits and a person's row changes

	// Nobody has written SQL for an import or for restated rows, so no result of a replay can be what their authors meant.
	handWritten = statements | otherSteps
	allSteps    = handWritten | imports | restatedRows
)

// policy says for which steps a plain merge lists a finding. It stops for all other findings, and a careful merge stops for every one.
var policy = map[Cause]struct {
	plain                subjects
	release10, release11 subjects // further steps, if the caller expects the results of that release
}{
	Overwrite:        {plain: statements, release11: imports},
	MissedChange:     {plain: statements},
	Failure:          {plain: handWritten, release11: imports},
	Refusal:          {plain: allSteps},
	LostRevert:       {plain: allSteps},
	OtherMeaning:     {plain: handWritten},
	OtherParent:      {plain: allSteps},
	TangledKeys:      {plain: allSteps},
	EmptyLookup:      {plain: allSteps},
	AgreedCell:       {plain: allSteps},
	DeletedTwin:      {plain: handWritten | restatedRows, release11: imports},
	DoubledRows:      {plain: allSteps},
	Repetition:       {plain: allSteps},
	DoneAlready:      {plain: statements},
	PickedEarly:      {plain: handWritten},
	RevertedHere:     {release10: allSteps, release11: allSteps},
	ChangedType:      {plain: allSteps},
	DefaultOnEngine1: {plain: allSteps},
}

// Stops tells whether a merge with some terms stops for the finding. Otherwise it completes and lists it.
func (f Finding) Stops(terms model.Terms) bool { return terms.Careful || !f.IsListedIfPlain(terms) }

// IsListedIfPlain tells whether the merge would only list the finding if it were not careful.
func (f Finding) IsListedIfPlain(terms model.Terms) bool {
	rule := policy[f.Cause]
	listed := rule.plain
	if terms.FirstRelease {
		listed |= rule.release10
	}
	if terms.SecondRelease {
		listed |= rule.release11
	}
	return f.Step != nil && listed&subjectOf(f.Step) != 0
}

func subjectOf(e *incoming.Step) subjects {
	switch {
	case e.Class == incoming.AdHoc:
		return statements
	case e.Class == incoming.Imported:
		return imports
	case e.IsGenerated():
		return restatedRows
	}
	return otherSteps
}
