package workingcopy

import (
	"slices"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// CommitTogether commits working copies as one change, of which all takes effect or nothing. commit calls Copy.Commit with the Submit
// that it gets.
//
// The call of a copy is valid only until its Submit returns, because it reads from a snapshot of the file. So the commit of each copy runs
// inside the Submit of the one before it, and the innermost one submits the calls of all.
func (s *Set) CommitTogether(copies []*Copy, submit Submit, commit func(*Copy, Submit) error) error {
	_, err := s.commitAfter(nil, copies, submit, commit)
	return err
}

// commitAfter adds the calls of some copies to earlier ones, and submits all of them.
func (s *Set) commitAfter(earlier []repo.Call, copies []*Copy, submit Submit, commit func(*Copy, Submit) error) (res repo.Result, err error) {
	if len(copies) == 0 {
		return s.submitTogether(earlier, submit)
	}

	isSubmitted := false
	err = commit(copies[0], func(call repo.Call) (_ repo.Result, err error) {
		res, err = s.commitAfter(append(slices.Clip(earlier), call), copies[1:], submit, commit)
		isSubmitted = err == nil
		return res, err
	})
	if err != nil || isSubmitted {
		return res, err
	}
	return s.commitAfter(earlier, copies[1:], submit, commit) // this copy has no changes
}

func (s *Set) submitTogether(calls []repo.Call, submit Submit) (repo.Result, error) {
	if len(calls) == 0 {
		return repo.Result{}, nil
	}
	defer func() { s.jointRequest = "" }()
	return submit(repo.Together(calls, func(request objectstore.Hash) { s.jointRequest = request.String() }))
}
