package webui

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
)

// A step is the one next step that a comparison offers.
type step struct {
	Kind       string
	Number     int64 // of the visitor's request that openStep updates, or of the open request for this source
	MayApprove bool  // the visitor can add an approval to that request
}

// The kinds of steps.
const (
	followStep = "follow" // go to the open merge request
	openStep   = "open"   // open or update a merge request
	askStep    = "ask"    // ask for the merge itself, or approve it
	rebaseStep = "rebase" // update the source, so that it can be approved
	waitStep   = "wait"   // only the author of the source can update it
)

// nextStep leads to a merge request wherever there can be one. The exceptions are a merge that somebody has asked for without one, and a
// kind of merge that the visitor has chosen, which a merge request cannot name.
func (v *visit) nextStep(c Compare) (next step, err error) {
	book, err := v.book()
	if err != nil {
		return next, err
	}
	if book != nil {
		if next, err = v.stepToRequest(book, c); err != nil {
			return next, err
		}
	}

	isAskedFor := next.Kind == openStep && slices.ContainsFunc(c.Requests, func(w Waiting) bool { return w.Kind == "merge" })
	if next.Kind != "" && !isAskedFor && v.Asked("kind") == "" {
		return next, nil
	}

	mayRebase, err := v.mayRebase(c.Source)
	switch {
	case !c.NeedsRebase:
		next.Kind = askStep
	case mayRebase:
		next.Kind = rebaseStep
	default:
		next.Kind = waitStep
	}
	return next, err
}

// stepToRequest returns the zero step if the merge has no request, and the visitor cannot open one.
func (v *visit) stepToRequest(book *mergerequest.Book, c Compare) (step, error) {
	number, err := book.Find(v, c.Merge.Source, c.Into)
	if err != nil {
		return step{}, err
	}
	if number != 0 {
		q, err := book.Get(v, number)
		return step{followStep, number, err == nil && book.May(q, mergerequest.Approved, v.Account) == nil}, err
	}

	if mayOpen := book.May(mergerequest.Request{}, mergerequest.Opened, v.Account) == nil; !mayOpen {
		return step{}, nil
	}
	_, number, err = book.Ask(v, v.Account, c.Source, c.Into, "", "")
	if isRefused := fault.Of(err) != nil && !fault.Local(err); isRefused { // such as for a source that is a block, and no branch
		return step{}, nil
	}
	return step{Kind: openStep, Number: number}, err
}

// mayRebase tells whether the visitor has created a branch, and this server may make its next block. It may not if a clone makes them.
func (v *visit) mayRebase(name string) (bool, error) {
	l := v.repo.Ledger()
	rec, err := l.Record(name)
	if fault.Of(err) != nil || err == nil && rec.Creator != v.Account { // the source may be a block
		return false, nil
	}
	if err != nil {
		return false, err
	}
	state, err := l.DD().Head()
	if err != nil {
		return false, err
	}

	_, err = l.Speaker(state, rec)
	if fault.Of(err) != nil {
		return false, nil
	}
	return err == nil, err
}
