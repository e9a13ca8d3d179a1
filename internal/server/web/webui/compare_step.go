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
	next.Kind = askStep
	return next, nil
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
