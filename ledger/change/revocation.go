package change

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Kept names a block of a branch. Signatures with a revoked key are valid up to this block.
type Kept struct {
	Branch string
	Block  objectstore.Hash
	Number uint64
	// Lost is the number of later blocks of the account on the branch's local line.
	Lost int
	// Missing says that a repeated revocation accepts a block that is not in this replica. Number is then zero.
	Missing bool
	// MayStop says that validators can still make a later block with the key's signature final, and that no repair could accept it.
	// Repository.PrepareRevocation rules that out.
	MayStop bool
	// Suspended says that it is ruled out, because Block names the Suspension.
	Suspended bool
}

// StoppableBranches returns the names of the branches that a revocation may stop.
func StoppableBranches(kept []Kept) (names []string) {
	for _, k := range kept {
		if k.MayStop {
			names = append(names, k.Branch)
		}
	}
	return names
}

// Revoking has the options of Revocation.
type Revoking struct {
	// Key is the public line of a key, or the first 8 or more digits that aergo shows for the key.
	// Empty means the whole account.
	Key string
	// Instead is the public line of the key that replaces Key, if the account signs with Key now.
	// If it is empty, the account keeps its other keys only.
	Instead string
	// Last maps a branch to a revision, the last block with valid signatures of the key. For other
	// local branches this is the head. On branches that do not exist locally, no signature of the
	// key is valid.
	Last   map[string]string
	Reason string
}

// Revocation returns the change that revokes a key or a whole account, and the last valid block of
// each branch. If the account signs with this key now, the same change removes the key from the
// account. It fails as CheckLastBlocks does.
//
// Validators can make a block with the key's signature final while the revocation travels to them. So their branch gets an open
// entry (dd.OpenLast) where that is possible. If the key is revoked already, the change accepts more blocks of these branches: up
// to the head, or up to the block in Last, which may be the full id of a block that is not here.
func Revocation(r *ledger.Ledger, i dd.Identity, w Revoking) (dd.RevokeKey, []Kept, error) {
	state, err := r.DD().Head()
	if err != nil {
		return dd.RevokeKey{}, nil, err
	}
	p := revocationPlan{ledger: r, state: state, given: w.Last, change: dd.RevokeKey{Account: i.Account, Reason: w.Reason}}
	if w.Key != "" {
		if p.change.Key, err = keyEver(r, i, w.Key); err != nil {
			return p.change, nil, err
		}
		if p.change.Keys, err = remainingKeys(state, i, p.change.Key, w.Instead); err != nil {
			return p.change, nil, err
		}
	}

	if err := p.addBranches(); err != nil {
		return p.change, nil, err
	}
	if err := p.finish(); err != nil {
		return p.change, nil, err
	}
	return p.change, p.kept, nil
}

// remainingKeys is dd.KeysWithout, but it accepts a replacement that the Suspension of an unfinished revocation has made already.
func remainingKeys(state dd.State, i dd.Identity, key []byte, instead string) ([]byte, error) {
	present, _, err := dd.PresentKeys(state, i)
	if err != nil {
		return nil, err
	}
	_, revoked, err := state.Revoked(i.Account, key)
	if err != nil {
		return nil, err
	}

	replacement, _, notAKey := sign.ParsePublicKey(instead)
	isReplaced := notAKey == nil && present.Has(replacement) && !present.HasPoint(key)
	if isReplaced && !revoked {
		return nil, nil
	}
	return dd.KeysWithout(state, i, key, instead)
}

// revocationPlan collects the last blocks of a revocation.
type revocationPlan struct {
	ledger *ledger.Ledger
	state  dd.State
	given  map[string]string // Revoking.Last
	change dd.RevokeKey
	kept   []Kept
}

// addBranches adds the last block of each branch that needs one.
func (p *revocationPlan) addBranches() error {
	branches, err := p.branches()
	if err != nil {
		return err
	}
	open, err := p.leftOpen(branches)
	if err != nil {
		return err
	}
	main, err := branch.Lookup(p.ledger.Store(), branch.Main)
	if err != nil {
		return err
	}

	for _, b := range branches {
		_, given := p.given[b.Name]
		switch {
		case b.Local == "" && given:
			return fault.New(fault.NoSuchBranch, "", "branch %s is not in this replica", b.Name)
		case b.Local == "":
			continue
		case slices.Contains(open, b.ID):
			err = p.acceptMore(b)
		case given:
			err = p.addChosen(b)
		case len(open) > 0:
			continue
		case b.ID != main.ID && len(branches) > dd.MaxLast:
			err = p.addIfSignedBeside(main.ID, b)
		default:
			err = p.addHead(b)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// branches returns the registered branches and the unregistered local ones, because these can have signatures of an account as well.
func (p *revocationPlan) branches() ([]ledger.DirectoryBranch, error) {
	list, err := p.ledger.DirectoryBranches(p.state)
	if err != nil {
		return nil, err
	}
	local, err := p.ledger.Branches()
	if err != nil {
		return nil, err
	}

	named := map[string]bool{}
	for _, b := range list {
		named[b.Name] = true
	}
	for _, b := range local {
		if !b.Registered && !named[b.Name] {
			named[b.Name] = true
			list = append(list, ledger.DirectoryBranch{Branch: dd.Branch{ID: b.ID, Name: b.Name}, Local: b.Name, Head: b.Head, Number: b.Number})
		}
	}

	for name := range p.given {
		if !named[name] {
			return nil, fault.New(fault.NoSuchBranch, "To list the branches: aergo branch", "--last names a branch that is neither registered nor in this replica")
		}
	}
	return list, nil
}

// leftOpen returns the local branches with validators that an earlier revocation of the key does not list.
func (p *revocationPlan) leftOpen(branches []ledger.DirectoryBranch) (open []branch.ID, err error) {
	_, revoked, err := p.state.Revoked(p.change.Account, p.change.Key)
	if err != nil || !revoked {
		return nil, err
	}

	for _, b := range branches {
		_, listed, err := p.state.LastOf(p.change.Account, p.change.Key, b.ID)
		if err != nil {
			return nil, err
		}
		if b.Local != "" && b.Together() && !listed {
			open = append(open, b.ID)
		}
	}
	return open, nil
}

func (p *revocationPlan) add(last dd.Last, k Kept) {
	p.change.Last = append(p.change.Last, last)
	p.kept = append(p.kept, k)
}

// acceptMore accepts later blocks of a branch that was left open. The branch stays open, because one more block may be on its way.
func (p *revocationPlan) acceptMore(b ledger.DirectoryBranch) error {
	rev, given := p.given[b.Name]
	if !given {
		p.add(dd.OpenLast(b.Head), Kept{Branch: b.Name, Block: b.Head, Number: b.Number})
		return nil
	}

	block, err := objectstore.ParseHash(rev)
	if err != nil { // it is another kind of revision than a full id
		if block, err = p.ledger.Resolve(rev); err != nil {
			return err
		}
	}
	here, err := p.ledger.History().Whole(block)
	if err != nil {
		return err
	}

	k := Kept{Branch: b.Name, Block: block, Missing: !here}
	if here {
		if k.Number, err = p.ledger.History().Number(block); err != nil {
			return err
		}
	}
	p.add(dd.OpenLast(block), k)
	return nil
}

// addChosen lists a branch with the block that the author has given.
func (p *revocationPlan) addChosen(b ledger.DirectoryBranch) error {
	block, err := p.ledger.Resolve(p.given[b.Name])
	if err != nil {
		return err
	}
	k, err := keptOf(p.ledger, b, block, p.change.Account)
	if err != nil {
		return err
	}

	p.change.Intended = append(p.change.Intended, b.ID)
	p.add(dd.Last{Branch: b.ID, Block: block}, k)
	return nil
}

// addIfSignedBeside is addHead for a branch that has signatures of the account which main lacks.
func (p *revocationPlan) addIfSignedBeside(main branch.ID, b ledger.DirectoryBranch) error {
	signed, err := SignedBeside(p.ledger, main, b.Head, p.change.Account, true)
	if err != nil || !signed {
		return err
	}
	return p.addHead(b)
}

// addHead accepts the blocks of a branch up to its head.
func (p *revocationPlan) addHead(b ledger.DirectoryBranch) error {
	last := dd.Last{Branch: b.ID, Block: b.Head}
	k := Kept{Branch: b.Name, Block: b.Head, Number: b.Number}
	hasValidators, err := p.hasValidators(b)
	if err != nil {
		return err
	}
	if !hasValidators {
		p.add(last, k)
		return nil
	}

	signsHeads, err := p.maySignHeads(b.Branch)
	if err != nil {
		return err
	}
	if b.Together() && !signsHeads {
		p.add(dd.OpenLast(b.Head), k)
		return nil
	}

	if k.Suspended, err = p.isSuspendedAt(b.Head); err != nil {
		return err
	}
	k.MayStop = !k.Suspended
	p.add(last, k)
	return nil
}

// hasValidators reports whether validators make the next blocks of a branch. After a single producer is appointed, they still make
// the block that hands the branch over.
func (p *revocationPlan) hasValidators(b ledger.DirectoryBranch) (bool, error) {
	if b.Together() {
		return true, nil
	}
	head, err := p.ledger.History().Read(b.Head)
	if err != nil || !head.Together(b.ID) {
		return false, err
	}

	named, err := p.ledger.DD().At(head.Directory)
	if err != nil {
		return false, err
	}
	then, _, err := named.Branch(b.ID)
	return then.Together(), err
}

// maySignHeads reports whether the account has ever been the creator, the producer, a validator or a standby of a branch. Some replica
// or proof may then have its head statement or its certificate, and those stay valid only on a listed branch.
func (p *revocationPlan) maySignHeads(known dd.Branch) (bool, error) {
	account := p.change.Account
	if known.Creator == account {
		return true, nil
	}

	for state := p.state; ; {
		then, registered, err := state.Branch(known.ID)
		if err != nil || !registered {
			return false, err
		}
		isStandby := then.Protection != nil && slices.Contains(then.Protection.Standbys, account)
		if isStandby || then.MadeBy(account) {
			return true, nil
		}

		if state.Block().Number == 0 {
			return false, nil
		}
		if state, err = p.ledger.DD().At(state.Block().Parent); err != nil {
			return false, err
		}
	}
}

// isSuspendedAt reports whether a block names a directory block in which the account no longer has the key. Then no later block can
// have its signature, because a block never names an older directory block than its parent.
func (p *revocationPlan) isSuspendedAt(block objectstore.Hash) (bool, error) {
	since, isSuspended, err := suspendedSince(p.state, p.change)
	if err != nil || !isSuspended {
		return false, err
	}
	b, err := p.ledger.History().Read(block)
	if err != nil || b.Ledger != p.ledger.ID() {
		return false, err
	}

	named, err := p.ledger.DD().Block(b.Directory)
	if err != nil {
		return false, err
	}
	return since <= named.Number, nil
}

// finish sorts the last blocks and checks them.
func (p *revocationPlan) finish() error {
	c := &p.change
	slices.SortFunc(c.Last, func(a, b dd.Last) int { return bytes.Compare(a.Branch[:], b.Branch[:]) })
	c.Last = slices.Compact(c.Last) // two open branches can have the same head
	if len(c.Last) > dd.MaxLast {
		return fault.New(fault.InvalidValue, "Merge these branches into main first. Then delete them: aergo branch -D NAME",
			"the revocation would have to list %d branches on which the account has signed, but it can list only %d", len(c.Last), dd.MaxLast)
	}

	after, err := p.state.AssumeRevoked(*c)
	if err != nil {
		return err
	}
	return CheckLastBlocks(p.ledger, p.state, after, *c)
}

// keptOf counts the local blocks of a branch that a revocation makes invalid.
func keptOf(r *ledger.Ledger, b ledger.DirectoryBranch, last objectstore.Hash, account objectstore.Account) (Kept, error) {
	k := Kept{Branch: b.Name, Block: last}
	head, err := r.History().Read(last)
	if err != nil {
		return k, err
	}
	k.Number = uint64(head.Number)
	for id := b.Head; id != last; {
		x, err := r.History().Read(id)
		if err != nil {
			return k, err
		}
		if uint64(x.Number) <= k.Number || len(x.Parents) == 0 {
			return k, fault.New(fault.NoSuchObject, "To list the blocks of the branch: aergo log "+b.Name, "block %s is not in the first-parent history of branch %s", last.Short(), b.Name)
		}
		if x.Producer == account {
			k.Lost++
		}
		id = x.Parents[0]
	}
	return k, nil
}
