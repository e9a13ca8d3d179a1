package repo

import (
	"time"

	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A transaction that replaces a waiting one keeps its salt. If the replica is then restored from a backup, the original waits again, and
// the salt shows that its change has arrived.

// joinedCommits has, by contract, the commits of plain databases whose changes a later step of a script brings.
type joinedCommits map[string][]sqlcontract.Header

// beforeStep notes a step if it is such a commit. Before the step that brings them, it adds an empty transaction with the salt of each to the
// same request. These keep their times, so the request stays before a later commit that needs one of them.
func (joined joinedCommits) beforeStep(g *group, step merge.ScriptStep) error {
	h := step.Transaction.Header()
	if !step.IsSettled() || !waiting.MayBeCommit(h) || h.Keyed {
		return nil
	}
	if len(step.Requests) == 0 {
		joined[h.Contract] = append(joined[h.Contract], h)
		return nil
	}
	commits := joined[h.Contract]
	delete(joined, h.Contract)
	if len(commits) == 0 {
		return nil
	}
	contract, _, _, err := g.Session().Contract(h.Contract)
	if err != nil || contract.Plain() == nil {
		return err
	}

	for _, commit := range commits {
		q := rowsCall(h.Contract, []byte{}).request()
		q.Salt, q.Created, q.Expiry = commit.Salt, time.UnixMilli(commit.Created), time.UnixMilli(commit.Expiry)
		if err := g.addSigned(q); err != nil {
			return err
		}
	}
	return nil
}

// withoutReplaced removes the stored requests whose replacements have succeeded. The replacement of a commit
// may have given its rows other numbers, so the commits that were made on the original are stranded.
func (r *Repository) withoutReplaced(ready []request.Status) (rest []request.Status, stranded []Answer, err error) {
	lookup := waiting.NewNeedLookup(r.ledger)
	var replaced []objectstore.Hash
	for _, st := range ready {
		isReplaced, err := waiting.HasArrivedReplaced(r.ledger, st.Request)
		if err != nil {
			return nil, nil, err
		}
		if !isReplaced {
			rest = append(rest, st)
			continue
		}
		replaced = append(replaced, st.ID)
		if err := lookup.NoteReplacedCommits(st.Request); err != nil {
			return nil, nil, err
		}
	}
	if len(replaced) == 0 {
		return rest, nil, nil
	}

	if rest, stranded, err = r.withoutStranded(lookup, rest); err != nil {
		return nil, nil, err
	}
	for _, id := range replaced { // last, so that a crash does not hide them from the next push
		if err := r.Drop(id); err != nil {
			return nil, nil, err
		}
	}
	return rest, stranded, nil
}
