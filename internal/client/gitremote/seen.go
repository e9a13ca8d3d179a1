package gitremote

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// refSeen, with a hash of the address, is the ref with what a replica has seen in a Git repository.
const refSeen = "git-remote/"

// seen is the newest state that a Git repository is known to have had. It holds no commit id, because the host can make any commit.
type seen struct {
	Address   string             `cbor:"1,keyasint"` // without a login
	KeyID     objectstore.Hash   `cbor:"2,keyasint,omitzero"`
	Directory objectstore.Hash   `cbor:"3,keyasint,omitzero"`
	Heads     []seenHead         `cbor:"4,keyasint,omitempty"`
	HasPushed bool               `cbor:"5,keyasint,omitempty"`
	IsMirror  bool               `cbor:"6,keyasint,omitempty"` // this replica has sent readable commits there
	Unused    []branch.ID        `cbor:"7,keyasint,omitempty"` // stored records can have this key
	Requests  []objectstore.Hash `cbor:"8,keyasint,omitempty"` // those that this replica has left there
}

type seenHead struct {
	_      struct{} `cbor:",toarray"`
	Branch branch.ID
	Block  objectstore.Hash
}

func (r *Remote) seenRef() string {
	return refSeen + objectstore.Sum(objectstore.KindSalt, []byte(r.String())).String()[:16]
}

func (r *Remote) readSeen(l *ledger.Ledger) (s seen, err error) {
	data, err := l.Store().Ref(r.seenRef())
	if errors.Is(err, objectstore.ErrNotFound) {
		return seen{Address: r.String()}, nil
	}
	if err != nil {
		return s, err
	}
	return s, wire.Unmarshal(data, &s)
}

// editSeen changes the record, unless the replica is only read.
func (r *Remote) editSeen(l *ledger.Ledger, edit func(*seen)) error {
	s, err := r.readSeen(l)
	if err != nil {
		return err
	}
	before, err := wire.Marshal(s)
	if err != nil {
		return err
	}
	edit(&s)
	after, err := wire.Marshal(s)
	if err != nil || bytes.Equal(before, after) || l.Store().Writable() != nil {
		return err
	}
	return l.Store().Update(func(b objectstore.Batch) error { return objectstore.ReplaceRef(b, l.Store(), r.seenRef(), after) })
}

// A Used is a Git repository from which a replica has fetched, or to which it has pushed.
type Used struct {
	Address  string
	IsMirror bool // the replica has sent readable commits there
}

// AllUsed returns those of a replica, sorted by address.
func AllUsed(l *ledger.Ledger) (list []Used, err error) {
	err = l.Store().Refs(refSeen, func(_ string, data []byte) error {
		var s seen
		if err := wire.Unmarshal(data, &s); err != nil {
			return err
		}
		list = append(list, Used{s.Address, s.IsMirror})
		return nil
	})
	slices.SortFunc(list, func(a, b Used) int { return strings.Compare(a.Address, b.Address) })
	return list, err
}

// A Loss is what a Git repository had before, and lacks now.
type Loss struct {
	Directory bool     // its newest changes
	Branches  []string // their newest blocks, or all

	heads []seenHead
}

// IsEmpty reports whether nothing is lost.
func (lost Loss) IsEmpty() bool { return !lost.Directory && len(lost.heads) == 0 }

func (lost Loss) String() string {
	var parts []string
	if lost.Directory {
		parts = append(parts, "changes of the directory")
	}
	if len(lost.Branches) > 0 {
		parts = append(parts, "blocks of "+strings.Join(lost.Branches, ", "))
	}
	return strings.Join(parts, ", and ")
}

func (lost Loss) err(r *Remote) error {
	if lost.IsEmpty() {
		return nil
	}
	return fault.New(fault.StaleBranch, "This replica has lost nothing. To send them again: aergo push",
		"the Git repository %s has gone back: it lacks %s, which it had before", r, lost)
}

// remember records what the repository has now, and returns what it has lost. That stays in the record until it is back.
func (r *Remote) remember(l *ledger.Ledger, c *contents) (Loss, error) {
	lost, err := r.lossIn(l, c)
	if err != nil {
		return lost, err
	}
	requests, err := r.forgetRemoved(l, c)
	if err != nil {
		return lost, err
	}
	heads := slices.Clone(lost.heads)
	for _, h := range c.liveHeads() {
		isLost := slices.ContainsFunc(lost.heads, func(old seenHead) bool { return old.Branch == idOf(h) })
		if !isLost {
			heads = append(heads, seenHead{Branch: idOf(h), Block: h.Block})
		}
	}
	return lost, r.editSeen(l, func(s *seen) {
		s.Heads, s.Requests = heads, requests
		if !lost.Directory {
			s.Directory = c.chain[len(c.chain)-1]
		}
		if s.KeyID.IsZero() {
			s.KeyID = c.files.KeyID()
		}
	})
}

// lossIn compares the record with some contents. Only what the replica itself has verified and still has counts as lost.
func (r *Remote) lossIn(l *ledger.Ledger, c *contents) (lost Loss, err error) {
	before, err := r.readSeen(l)
	if err != nil {
		return lost, err
	}
	state, err := l.DD().Head()
	if err != nil {
		return lost, err
	}
	if !before.Directory.IsZero() && !slices.Contains(c.chain, before.Directory) {
		if lost.Directory, err = state.Includes(before.Directory); err != nil {
			return lost, err
		}
	}

	for _, old := range before.Heads {
		isLost, err := isLostIn(l, state, c, old)
		if err != nil {
			return lost, err
		}
		if !isLost {
			continue
		}
		rec, err := l.BranchByID(old.Branch)
		if err != nil {
			return lost, err
		}
		lost.Branches = append(lost.Branches, string(rec.Name))
		lost.heads = append(lost.heads, old)
	}
	return lost, nil
}

// isLostIn reports whether a branch is missing, or is before a head that it had. A fetch refuses a head that has diverged.
func isLostIn(l *ledger.Ledger, state dd.State, c *contents, old seenHead) (bool, error) {
	now, isThere := c.heads[old.Branch]
	if isThere && !now.Head.Delete && now.Head.Block == old.Block {
		return false, nil
	}
	here, err := branch.Head(l.Store(), old.Branch)
	if err != nil || here.IsZero() {
		return false, err
	}
	isKeptHere, err := ledger.Before(l.History(), old.Block, here) // a new producer may have dropped it
	if err != nil || !isKeptHere {
		return false, err
	}
	_, isDeleted, err := state.Deleted(old.Branch)
	if err != nil || isDeleted {
		return false, err
	}

	if !isThere {
		return true, nil
	}
	if now.Head.Delete {
		_, isRegistered, err := state.Branch(old.Branch)
		return isRegistered, err
	}
	return ledger.Before(l.History(), now.Head.Block, old.Block)
}

// NoteMirror records that the replica has sent readable commits to the repository.
func (t *Target) NoteMirror() error {
	return t.editSeen(t.local.Ledger(), func(s *seen) { s.IsMirror = true })
}

// forgetRemoved notes that the repository holds no more of the replica's requests than it has now, as after a rewrite. It returns those.
func (r *Remote) forgetRemoved(l *ledger.Ledger, c *contents) (held []objectstore.Hash, err error) {
	before, err := r.readSeen(l)
	if err != nil || l.Store().Writable() != nil {
		return before.Requests, err
	}
	var removed []objectstore.Hash
	for _, id := range before.Requests {
		isThere, err := c.files.Has(nameOf(requestsFolder, id))
		if err != nil {
			return nil, err
		}
		if isThere {
			held = append(held, id)
		} else {
			removed = append(removed, id)
		}
	}
	if len(removed) == 0 {
		return held, nil
	}
	return held, l.Store().Update(func(b objectstore.Batch) error { return request.NoteLost(l, b, removed) })
}

// noteLeft records that the replica has pushed some requests to the repository.
func (t *Target) noteLeft(requests [][]byte) error {
	left := map[objectstore.Hash]bool{}
	for _, data := range requests {
		q, err := request.Parse(data)
		if err != nil {
			return err
		}
		left[q.ID()] = true
	}
	return t.editSeen(t.local.Ledger(), func(s *seen) {
		others := slices.DeleteFunc(s.Requests, func(id objectstore.Hash) bool { return left[id] })
		s.Requests = slices.AppendSeq(others, maps.Keys(left))
	})
}
