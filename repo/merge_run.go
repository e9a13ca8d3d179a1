package repo

import (
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A runningMerge is one merge, cherry-pick, rebase or plan of a push: what its caller has asked for, and what has been decided since.
// It is passed by value, so that a trial changes nothing for the next one.
type runningMerge struct {
	MergeOptions
	mergePurpose
	mergeChoices
	mergeReview
	mergeProgress
}

// mergePurpose says which command a merge serves.
type mergePurpose struct {
	requested    bool // it runs a request, which fixes its way and its choices
	rebases      bool // the picks are the branch's own calls
	restarts     bool // the source is the head of the branch, which begins again at onto
	pushes       bool // the source is the waiting work of this replica
	skipsChanged bool // see PickOptions.SkipChanged

	laterWork     []sqlcontract.Transaction // see merge.Terms.LaterWork
	droppedRights map[objectstore.Hash]bool // see draft.withDroppedRights
}

// mergeChoices has what people have chosen for the conflicts of a merge.
type mergeChoices struct {
	resumes  bool        // it continues the open plan of the branch
	resolved resolutions // the choices of that plan

	// The choices of a merge by cell. In a request they must match exactly the conflicts at the block choicesAt of the target.
	choices   []merge.Choice
	choicesAt objectstore.Hash
}

// mergeReview has what a merge needs to know about approvals and merge requests.
type mergeReview struct {
	forReview  bool            // the result needs its effect
	isReviewed bool            // see Repository.isReviewed
	running    *request.Status // the request itself, if it may not be stored
}

// mergeProgress has what the earlier steps of a merge have decided or made.
type mergeProgress struct {
	followsSource bool // see merge.Restating.FollowsSource

	onto      objectstore.Hash // the first parent of the next block, if that is not the head
	contained objectstore.Hash // the head of the target before the merge, if the source has it
	planned   objectstore.Hash // the head for which a plan has decided already, so that no planner watches the replay

	canRestate  bool // see merge.Terms
	restatesNow bool // it can restate only before it opens conflicts, because it keeps no plan

	inParts   bool                      // it has needed more than one block
	holdsHead bool                      // the head moves only with the last part
	noInserts map[objectstore.Hash]bool // see merge.Guard
}

// startMerge returns a merge about which nothing is decided yet.
func startMerge(o MergeOptions) runningMerge { return runningMerge{MergeOptions: o} }
