package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Notice is something unusual that an admin should look at.
type Notice struct {
	Code string // error code of the refusal that this causes; "" for none
	Text string
	Next string
}

// notices returns a notice for everything unusual in the directory.
func (r *Ledger) notices(s dd.State, info DirectoryInfo) ([]Notice, error) {
	list, err := r.forkNotice(s)
	if err != nil {
		return nil, err
	}
	if err := NeedEngine(info.Engine, "a block"); err != nil {
		list = append(list, Notice{fault.NewerEngine, err.Error(), fault.Of(err).Next})
	}
	if f := fault.Of(CheckEngineWrites(info.Engine)); f != nil {
		list = append(list, Notice{f.ID, f.What, f.Next})
	}
	trust, err := r.trustNotices(s)
	if err != nil {
		return nil, err
	}
	list = append(list, trust...)
	deleted, err := r.deletedHere(s, info.Branches)
	if err != nil {
		return nil, err
	}
	list = append(list, deleted...)
	behind, err := r.Behind(s)
	if err != nil {
		return nil, err
	}
	list = append(list, behind...)
	evidence, err := r.directory.Evidence()
	if err != nil {
		return nil, err
	}
	for _, b := range info.Branches {
		if b.Local != "" && b.Local != b.Name {
			list = append(list, Notice{fault.BranchNameTaken, fmt.Sprintf("branch %s is called %s here", b.Name, b.Local),
				fmt.Sprintf("aergo branch -m %s %s", b.Local, b.Name)})
		}
		if b.Statement == nil {
			continue
		}
		if expiry := time.UnixMilli(b.Statement.Expiry); r.now().After(expiry) {
			list = append(list, Notice{fault.StaleBranch, fmt.Sprintf("the head statement of %s expired on %s, so others cannot tell whether they have the newest head", b.Name, expiry.UTC().Format("2006-01-02")),
				"The producer of the branch must publish the head again, for example with aergo proof."})
		}
		if b.Statement.Epoch < b.Epoch {
			list = append(list, Notice{"", fmt.Sprintf("the head statement of %s is by the previous producer; the new producer has not published a head yet", b.Name), ""})
		}
		if !slices.ContainsFunc(evidence, func(e dd.Evidence) bool { return e.A.Branch == b.ID }) {
			continue
		}
		if err := r.directory.CheckContested(s, b.ID); fault.Is(err, fault.BranchEquivocation) {
			list = append(list, Notice{fault.BranchEquivocation, err.Error(), "aergo dd resolve " + b.Name + " BLOCK chooses the head to keep"})
		} else if err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(list, func(x, y Notice) int { return cmp.Compare(urgency(x), urgency(y)) })
	return list, nil
}

// urgency orders notices. Notices about something that stops work come first.
func urgency(n Notice) int {
	switch n.Code {
	case fault.DirectoryFork, fault.BranchEquivocation, fault.NewerEngine, fault.NeedsEngine2:
		return 0
	case fault.KeyRevoked:
		return 2
	}
	return 1
}

// trustNotices returns the notices about keys and signatures.
func (r *Ledger) trustNotices(s dd.State) (list []Notice, err error) {
	revoked, err := s.Revocations()
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(revoked, func(x, y dd.Revocation) int { return cmp.Compare(y.Since, x.Since) })
	for _, v := range revoked {
		what := "account " + r.Called(v.Account)
		if len(v.Key) > 0 {
			what = fmt.Sprintf("key %s of %s", dd.KeyText(v.Key), r.Called(v.Account))
		}
		if v.Reason != "" {
			what += " (" + v.Reason + ")"
		}
		list = append(list, Notice{fault.KeyRevoked, fmt.Sprintf("%s was revoked in directory block %d", what, v.Since), ""})
	}
	return list, nil
}

// Behind returns a notice for each branch that is outdated in this copy.
func (r *Ledger) Behind(s dd.State) (list []Notice, err error) {
	records, err := r.records()
	if err != nil {
		return nil, err
	}
	for _, rec := range records {
		if _, err := r.Speaker(s, rec); fault.Is(err, fault.BranchBehind) {
			list = append(list, Notice{fault.BranchBehind, err.Error(), fault.Of(err).Next})
		} else if err != nil && fault.Of(err) == nil {
			return nil, err
		}
	}
	return list, nil
}
