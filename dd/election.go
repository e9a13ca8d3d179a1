package dd

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Nominate is a validator's vote for the next validators and standbys of main, in a ledger with open elections. The directory cannot
// read stake, so the validators do that: the lists take effect when a quorum has voted for the same ones.
type Nominate struct {
	Since      uint64           `cbor:"1,keyasint"` // of the Protection whose lists it replaces
	Validators []object.Account `cbor:"2,keyasint"` // in ascending order
	Standbys   []object.Account `cbor:"3,keyasint,omitempty"`
	// Descriptor and Address belong to the one account that is new to the lists, if there is one. It becomes a peer and a machine of
	// main, until a later vote leaves it out.
	Descriptor []byte `cbor:"4,keyasint,omitempty"`
	Address    string `cbor:"5,keyasint,omitempty"`
}

func (Nominate) kind() OperationKind { return KindNominate }

func keyNomination(voter object.Account) []any { return []any{"nomination", string(voter)} }

// candidateName is the name of the peer that a vote adds.
func candidateName(a object.Account) string { return "candidate-" + string(a[3:23]) }

// MinStake returns the coins with which anybody can stand for election on main, or zero if only admins name candidates.
func (s State) MinStake() (uint64, error) {
	main, _, err := s.BranchNamed(mainBranch)
	if err != nil || main.Price == nil {
		return 0, err
	}
	return main.Price.MinStake, nil
}

// IsNominated reports whether an account has its role machine on main from a vote, and not from an admin.
func (s State) IsNominated(a object.Account) (bool, error) {
	role, _, err := get[RoleRecord](s, keyRole(Machine, mainBranch, a))
	return role.By == a, err
}

// Nominees returns the accounts that still have the role or the peer that a vote has given them.
func (s State) Nominees() (list []object.Account, err error) {
	peers, err1 := s.Peers()
	for _, p := range peers {
		if p.Name == candidateName(p.Account) {
			list = append(list, p.Account)
		}
	}
	err2 := scan(s, []any{"role", string(Machine), mainBranch}, func(r RoleRecord) error {
		if r.By == r.Account && !slices.Contains(list, r.Account) {
			list = append(list, r.Account)
		}
		return nil
	})
	return list, cmp.Or(err1, err2)
}

func (c Nominate) records(s State, op Operation) ([]record, error) {
	main, _, err := s.BranchNamed(mainBranch)
	if err != nil {
		return nil, err
	}
	if err := c.checkVoter(s, main, op.Account); err != nil {
		return nil, err
	}
	effect, err := c.effect(s, main, op.Created)
	if err != nil {
		return nil, err
	}
	votes := uint64(1)
	for _, voter := range main.Protection.Council {
		body, voted, err := get[[]byte](s, keyNomination(voter))
		if err != nil {
			return nil, err
		}
		if voted {
			effect = append(effect, record{keyNomination(voter), nil})
		}
		if !bytes.Equal(body, op.Body) {
			continue
		} else if voter == op.Account {
			return nil, fault.New(fault.NoChange, "", "%s has voted for these validators already", s.who(voter))
		}
		votes++
	}
	set := simplex.Equal(len(main.Protection.Council))
	if set.Crash = main.Protection.Crash; votes < set.Quorum() {
		return []record{{keyNomination(op.Account), op.Body}}, nil
	}
	return effect, nil
}

func (c Nominate) checkVoter(s State, main Branch, voter object.Account) error {
	switch {
	case !main.Together() || main.Price == nil || main.Price.MinStake == 0:
		return fault.New(fault.PermissionDenied, "An admin opens them with: aergo branch price main COINS --min-stake N", "this ledger has no open elections")
	case !slices.Contains(main.Protection.Council, voter):
		return fault.New(fault.PermissionDenied, "", "%s may not nominate candidates: only the validators of main may", s.who(voter))
	case c.Since != main.Protection.Since:
		return fault.New(fault.StaleBranch, "", "this vote is out of date: directory block %d has appointed the validators of main", main.Protection.Since)
	}
	return s.mayBeProducer(voter, mainBranch)
}

// effect checks the lists, and returns the records that make them those of main.
func (c Nominate) effect(s State, main Branch, now int64) (list []record, err error) {
	p := *main.Protection
	before, after := slices.Concat(p.Council, p.Standbys), slices.Concat(c.Validators, c.Standbys)
	distinct := slices.Compact(slices.Sorted(slices.Values(after)))
	if len(c.Validators) != len(p.Council) || !slices.IsSorted(c.Validators) || len(c.Standbys) > MaxStandbys || len(distinct) < len(after) {
		return nil, fault.New(fault.InvalidValue, "", "a vote must name %d validators in ascending order and at most %d standbys, each account once", len(p.Council), MaxStandbys)
	}
	var described []object.Account
	if len(c.Descriptor) > 0 || c.Address != "" {
		newcomer, err := s.Candidate(c.Descriptor, c.Address)
		if err != nil {
			return nil, err
		}
		if list, err = s.admitCandidate(newcomer, now); err != nil {
			return nil, err
		}
		described = append(described, newcomer.Account)
	}
	if !slices.Equal(without(after, before), described) {
		return nil, fault.New(fault.InvalidValue, "", "a vote can add one account, and must have the key and the address of that account")
	}
	for _, a := range without(before, after) {
		gone, err := s.dismissCandidate(a)
		if err != nil {
			return nil, err
		}
		list = append(list, gone...)
	}
	p.Council, p.Standbys, p.Since = c.Validators, c.Standbys, s.block.Number+1
	main.Protection = &p
	return append(list, record{keyBranch(main.ID), main}), nil
}

func without(list, other []object.Account) []object.Account {
	return slices.DeleteFunc(slices.Clone(list), func(a object.Account) bool { return slices.Contains(other, a) })
}

// Candidate returns the peer that a server would be as a candidate, or the reason why it cannot be one. A peer keeps its entry.
func (s State) Candidate(descriptor []byte, address string) (Peer, error) {
	account, err1 := s.peerAccount(descriptor)
	peers, err2 := s.Peers()
	if err := cmp.Or(err2, err1, CheckAddress(address)); err != nil {
		return Peer{}, err
	}
	if i := slices.IndexFunc(peers, func(p Peer) bool { return p.Account == account }); i >= 0 {
		return peers[i], nil
	}
	p := Peer{Name: candidateName(account), Account: account, Descriptor: descriptor, Addresses: []string{address}, Mirror: true, By: account}
	if slices.ContainsFunc(peers, func(other Peer) bool { return other.Name == p.Name }) {
		return Peer{}, fault.New(fault.StateConflict, "aergo peers remove "+p.Name, "another account is the peer %s", p.Name)
	}
	return p, s.roomForPeer(p, false)
}

func (s State) admitCandidate(p Peer, now int64) (list []record, err error) {
	has, err := s.holds(p.Account, mainBranch, Producer, Machine)
	if err == nil && !has {
		list, err = s.grantRecords(RoleRecord{Role: Machine, Pattern: mainBranch, Account: p.Account, By: p.Account, Since: now})
	}
	p.Since = cmp.Or(p.Since, now)
	return append(list, record{keyPeer(p.Name), p}), err
}

// dismissCandidate revokes what admitCandidate has given.
func (s State) dismissCandidate(a object.Account) (list []record, err error) {
	nominated, err1 := s.IsNominated(a)
	p, _, err2 := s.Peer(candidateName(a))
	if err = cmp.Or(err1, err2); err == nil && nominated {
		list, err = s.revokeRecords(Machine, mainBranch, a)
	}
	if p.Account == a {
		list = append(list, record{keyPeer(p.Name), nil})
	}
	return list, err
}
