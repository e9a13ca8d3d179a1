package cli

import (
	"crypto"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// followInClone gives the clone the history of the host, repeats the transactions of the blocks that it drops, and names the others.
func (j *rejoining) followInClone() error {
	l := j.repo.Ledger()
	before, err := request.Kept(l)
	if err != nil {
		return err
	}
	did, err := j.fetchOrigin(true)
	if err != nil {
		j.sayFetched(did)
		return err
	}
	kept, err := request.Kept(l)
	if err != nil {
		return err
	}

	waited := slicesx.Set(slicesx.Map(before, func(st request.Status) objectstore.Hash { return st.ID }))
	dropped := slices.DeleteFunc(kept, func(st request.Status) bool { return waited[st.ID] })
	reasons := map[objectstore.Hash]error{}
	if err := j.repeatRequests(dropped, reasons); err != nil {
		return fmt.Errorf("the clone follows the host, but its lost transactions still wait for aergo push: %w", err)
	}

	for _, b := range did.Branches {
		if b.Left == nil {
			continue
		}
		if err := j.accountFor(b, reasons); err != nil {
			return err
		}
	}
	return did.Err()
}

// repeatRequests runs the requests of dropped blocks on the user's own branches, and sends those of registered ones to the host. It
// notes in reasons why one has not taken effect.
func (j *rejoining) repeatRequests(list []request.Status, reasons map[objectstore.Hash]error) error {
	var forHost []request.Request
	for _, st := range list {
		b, err := j.repo.Ledger().Branch(st.Branch)
		if err != nil {
			return err
		}
		switch {
		case b.Registered:
			forHost = append(forHost, st.Request)
		case produces(j.repo, j.account(), b.Name):
			err = j.runHere(st.Request, reasons)
		default: // the creator of the branch has its calls too
			err = j.repo.Drop(st.ID)
		}
		if err != nil {
			return err
		}
	}

	return j.withOrigin(func(key crypto.Signer, to repo.Target, o repo.FetchOptions) error {
		for _, part := range withMergesApart(forHost) {
			did, err := j.repo.PushRequests(j.ctx, key, to, nil, o, part...)
			if err != nil {
				return err
			}
			noteReasons(part, did.Answers, reasons)
		}
		return nil
	})
}

func (j *rejoining) runHere(q request.Request, reasons map[objectstore.Hash]error) error {
	answers, err := j.repo.Run(j.ctx, j.host.Key, q)
	if err != nil {
		return err
	}
	noteReasons([]request.Request{q}, answers, reasons)
	return j.repo.Drop(q.ID())
}

// withMergesApart splits a list so that each merge is alone. If the host refuses the source of a merge, the whole push fails.
func withMergesApart(list []request.Request) (parts [][]request.Request) {
	for i, q := range list {
		if i == 0 || q.Kind == request.Merge || list[i-1].Kind == request.Merge {
			parts = append(parts, nil)
		}
		parts[len(parts)-1] = append(parts[len(parts)-1], q)
	}
	return parts
}

func noteReasons(sent []request.Request, answers []repo.Answer, reasons map[objectstore.Hash]error) {
	for i, answer := range answers {
		reasons[sent[i].ID()] = repo.Pushed{Answers: []repo.Answer{answer}}.Err()
	}
}

// accountFor says what has become of the blocks that a branch has dropped.
func (j *rejoining) accountFor(fetched repo.FetchedBranch, reasons map[objectstore.Hash]error) error {
	l := j.repo.Ledger()
	b, err := l.Branch(fetched.Name)
	if err != nil {
		return err
	}
	name, left := human.Clean(b.Name), fetched.Left
	isOwn := produces(j.repo, j.account(), b.Name)
	if !b.Registered && !isOwn {
		j.Say("  Branch %s has dropped blocks that built on the lost history. Its creator has their calls. To read them: aergo log %s", name, left.Head.Short())
		return nil
	}

	repeated := 0
	for block, err := range l.History().Walk(true, left.Head) {
		if err != nil {
			return err
		}
		if uint64(block.Number) < left.From {
			break
		}
		n, lost, err := j.compareBlock(b, block, reasons)
		if err != nil {
			return err
		}
		repeated += n
		for _, text := range lost {
			j.result.Lost = append(j.result.Lost, fmt.Sprintf("%s, block %s: %s", b.Name, block.ID.Short(), text))
		}
	}

	j.result.Resent += repeated
	j.Say("  Branch %s has dropped its blocks #%d to #%d, and has %s of them again.", name, left.From, left.To, human.Plural(repeated, "change"))
	if !b.Registered {
		j.Say("  If it has a merge request, update that: aergo request open %s", human.ShellWord(name))
	}
	return nil
}

// compareBlock counts the changes of a dropped block that a branch has again, and describes the others.
func (j *rejoining) compareBlock(b ledger.Branch, block branch.Block, reasons map[objectstore.Hash]error) (repeated int, lost []string, err error) {
	l := j.repo.Ledger()
	if len(block.Parents) > 1 {
		isMerged, err := l.History().IsAncestor(block.Parents[1], b.Head)
		if err != nil || isMerged {
			return 1, nil, err
		}
		return 0, []string{"the merge of block " + block.Parents[1].Short()}, nil
	}
	bodies, receipts, err := l.Bodies(block)
	if fault.Is(err, branch.ShallowCode) {
		return 0, []string{"its transactions, which this shallow clone does not have"}, nil
	}
	if err != nil {
		return 0, nil, err
	}

	for i, t := range bodies {
		if receipts[i].Status != sqlcontract.StatusOK {
			continue
		}
		hasSucceeded, err := hasSucceededOn(l, t.Id, b)
		if err != nil {
			return 0, nil, err
		}
		if hasSucceeded {
			repeated++
			continue
		}
		text := ledger.Summary(nil, t, receipts[i]).Text + " by " + j.Who(t.Header.Account)
		if why := reasons[t.Id]; why != nil {
			text += ": " + why.Error()
		}
		lost = append(lost, text)
	}
	return repeated, lost, nil
}

// hasSucceededOn reports whether a block of a branch has run a transaction without an error.
func hasSucceededOn(l *ledger.Ledger, id objectstore.Hash, b ledger.Branch) (bool, error) {
	blocks, err := l.BlocksOf(id)
	if err != nil {
		return false, err
	}
	for _, blockID := range blocks {
		isOnBranch, err := ledger.Before(l.History(), blockID, b.Head)
		if err != nil {
			return false, err
		}
		if !isOnBranch {
			continue
		}
		block, err := l.History().Read(blockID)
		if err != nil {
			return false, err
		}
		bodies, receipts, err := l.Bodies(block)
		if err != nil {
			return false, err
		}
		i := slices.IndexFunc(bodies, func(t ledger.Body) bool { return t.Id == id })
		if i >= 0 && receipts[i].Status == sqlcontract.StatusOK {
			return true, nil
		}
	}
	return false, nil
}
