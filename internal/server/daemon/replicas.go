package daemon

import (
	"cmp"
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// CompareReplicas compares a replica with those that it follows, those that follow it, and the other members of the gossip. It lists
// each machine once. who names an account. follows and copies may be nil.
func CompareReplicas(l *ledger.Ledger, follows *Follower, copies *sync.Server, who func(objectstore.Account) string) ([]jsonview.Copy, error) {
	links, err := compareLinks(l, follows, copies, who)
	members := follows.Members()
	var remotes []tracking.Remote
	if err == nil && len(members) > 0 {
		remotes, err = tracking.ReadFile(follows.repo.Dir())
	}
	return byMachine(links, members, remotes), err
}

// compareLinks has an entry for each link to another replica, and then for each follower.
func compareLinks(l *ledger.Ledger, follows *Follower, copies *sync.Server, who func(objectstore.Account) string) (all []jsonview.Copy, _ error) {
	members := follows.Members()
	for _, link := range follows.followed() {
		state := link.State()
		if link.member && lacksLedger(state) {
			continue
		}
		c, err := CompareReplica(l, link.Remote, state)
		if err != nil {
			return nil, err
		}
		c.Machine = string(cmp.Or(machineAt(members, link.Address), link.machine))
		all = append(all, c)
	}
	if copies == nil {
		return all, nil
	}
	for _, f := range copies.Followers(l.ID()) {
		name, signer := "a reader without a key", ""
		if account, err := l.AccountFor(keys.Public(f.Key)); f.Key != nil && err == nil {
			name, signer = who(account), string(account)
		}
		c, err := CompareReplica(l, tracking.Remote{Name: name, Address: f.Address}, sync.LinkState{Connected: true, Since: f.Since, There: sync.News{Heads: f.Heads, Directory: f.Directory}})
		if err != nil {
			return nil, err
		}
		c.Follower, c.Account, c.Machine = true, signer, string(f.Machine)
		all = append(all, c)
	}
	return all, nil
}

// CompareReplica compares a replica with this one.
func CompareReplica(l *ledger.Ledger, r tracking.Remote, s sync.LinkState) (jsonview.Copy, error) {
	c := jsonview.Copy{Name: r.Name, Address: r.Address, Followed: r.Followed, Connected: s.Connected, Problem: jsonview.Problem(s.Problem), Branches: []jsonview.CopyBranch{}}
	if !s.Since.IsZero() {
		c.Since = &s.Since
	}
	if !s.Again.IsZero() {
		c.Again = &s.Again
	}
	here, err := l.Branches()
	if err != nil {
		return c, err
	}
	for _, h := range s.There.Heads {
		b := jsonview.CopyBranch{Name: h.Branch.Short(), There: h.Number}
		for _, is := range here {
			if is.ID != h.Branch {
				continue
			}
			b.Name, b.Here, b.Same = string(is.Name), is.Number, is.Head == h.Block
			if !b.Same && b.There <= b.Here {
				older, err := ledger.Before(l.History(), h.Block, is.Head)
				if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
					return c, err
				}
				b.Diverged = !older
			}
		}
		c.Branches = append(c.Branches, b)
	}
	if !s.There.Directory.IsZero() {
		c.Directory, err = compareDirectory(l, s.There.Directory)
	}
	return c, err
}

// compareDirectory compares the directory with the newest directory block of another replica. There is 0 if that block is unknown here.
func compareDirectory(l *ledger.Ledger, there objectstore.Hash) (*jsonview.CopyBranch, error) {
	state, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	d := &jsonview.CopyBranch{Name: "directory", Here: state.Block().Number, Same: state.Block().ID == there}
	older, err := state.Includes(there)
	if d.Diverged = !older; err != nil || !older {
		return d, err
	}
	b, err := l.DD().Block(there)
	d.There = b.Number
	return d, err
}
