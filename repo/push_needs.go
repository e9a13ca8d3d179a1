package repo

import (
	"cmp"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
)

// This file has the sender's side of the needs of waiting edits. What has become of a needed transaction decides about the edit:
//
//   - If it has succeeded, or is sent before the edit, the edit is sent.
//   - If it stays in this replica, so does the edit.
//   - If it has failed, has expired or was refused for good, the edit is stranded. It is then stored as refused, and its author can redo it.
//   - If its author has dropped it, or a plan has replaced it, the edit is signed again without that need.

// withoutStranded refuses the stranded edits that no server has among the requests of a push. It returns the other requests, and the answers to
// these edits.
func (r *Repository) withoutStranded(lookup *waiting.NeedLookup, ready []request.Status) (rest []request.Status, answers []Answer, err error) {
	for _, st := range ready {
		isUnsent := st.Ready && st.Request.HasTransactions()
		if isUnsent {
			if isUnsent, err = r.isOnlyHere(st.Request.BranchID(), st.ID); err != nil {
				return nil, nil, err
			}
		}
		if !isUnsent {
			rest = append(rest, st)
			continue
		}

		why, err := r.refuseIfStranded(lookup, st, false)
		if err != nil {
			return nil, nil, err
		}
		if why == nil {
			rest = append(rest, st)
			continue
		}
		answers = append(answers, Answer{Summary: summaryOfRequest(r.ledger, st), Err: why})
	}
	return rest, answers, nil
}

// refuseStrandedAfter refuses the stranded edits among the sent requests that were not admitted for their needs, and returns the reasons.
func (r *Repository) refuseStrandedAfter(sent []request.Status, answers []Answer) (map[objectstore.Hash]error, error) {
	lookup, stranded := waiting.NewNeedLookup(r.ledger), map[objectstore.Hash]error{}
	for i, a := range answers {
		if !lacksNeeded(a.Err) {
			continue
		}
		why, err := r.refuseIfStranded(lookup, sent[i], true)
		if err != nil {
			return stranded, err
		}
		if why != nil {
			stranded[sent[i].ID] = why
		}
	}
	return stranded, nil
}

// refuseIfStranded stores a request as refused if one of its needs is lost, and returns the reason. If the request was sent, a need that is gone
// is lost too: nobody has dropped it on purpose, but the producer has not admitted it.
func (r *Repository) refuseIfStranded(lookup *waiting.NeedLookup, st request.Status, wasSent bool) (why, err error) {
	unmet, err := lookup.Unmet(st.Request)
	if err != nil {
		return nil, err
	}
	lost, isStranded := unmet[waiting.NeedLost]
	if _, isGone := unmet[waiting.NeedGone]; isGone && wasSent && !isStranded {
		lost.Text, isStranded = "an earlier change that was refused", true
	}
	if !isStranded {
		return nil, nil
	}

	if err := lookup.Note(st.Request, waiting.NeedLost); err != nil {
		return nil, err
	}
	why = strandedError(st.ID, lost.Text)
	err = r.pipeline.Update(func(b objectstore.Batch) error { return request.Refuse(r.ledger, b, st.ID, request.RefusalOf(why)) })
	return why, err
}

// applyNeeds goes through the requests of a push, of which the signer's unsent ones are planned. It adds to failing the edits that need a request
// which stays here. It replaces the edits whose needs are gone, in the store and in ready.
func (r *Repository) applyNeeds(by signer, ready []request.Status, isPlanned map[objectstore.Hash]bool, failing map[objectstore.Hash]Answer) error {
	again := r.newSigningAgain(by)
	outdated := map[int]request.Request{} // the replacements, by position
	for i, st := range ready {
		if !isPlanned[st.ID] {
			if err := again.lookup.Note(st.Request, waiting.NeedMet); err != nil {
				return err
			}
			continue
		}

		unmet, err := again.lookup.Unmet(st.Request)
		if err != nil {
			return err
		}
		_, fails := failing[st.ID]
		if missing := cmp.Or(unmet[waiting.NeedHeld], unmet[waiting.NeedLost]); missing.Text != "" && !fails {
			failing[st.ID], fails = Answer{Err: needWaitsError(st.ID, missing.Text)}, true
		}
		if fails {
			if err := again.lookup.Note(st.Request, waiting.NeedHeld); err != nil {
				return err
			}
			continue
		}

		if _, isGone := unmet[waiting.NeedGone]; !isGone && len(again.newIDs) == 0 {
			continue
		}
		q, isNew, err := again.request(st)
		if err != nil {
			return err
		}
		if isNew {
			outdated[i] = q
		}
	}
	return again.store(ready, outdated)
}
