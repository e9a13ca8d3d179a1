package sqlcontract

import (
	"strings"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Rights are those of one account in one contract. The zero value has none.
type Rights struct {
	IsTeams  bool // the contract is the team's
	IsOwner  bool // the account may do what the contract allows its owner
	IsEditor bool // the directory lets the account write the rows of the team's contract

	contract *Contract
	account  objectstore.Account
	from     get
}

// rightsIn returns the rights of an account, or of a calling contract.
func (t Team) rightsIn(from get, d *deployed, account objectstore.Account) (Rights, error) {
	standing, err := t.standingIn(from, d.contract.Name, account)
	if err != nil {
		return Rights{}, err
	}
	isCreator := account == d.owner
	return Rights{
		IsTeams:  standing != NoTeam,
		IsOwner:  standing == Admin || isCreator && standing != Outsider,
		IsEditor: standing >= Editor,
		contract: d.contract, account: account, from: from,
	}, nil
}

// rightsOfSigner returns the rights with which a transaction runs in a contract. A proposal runs with those of the owner to whom it is
// proposed. Who may accept it depends on the contract in its header. So if that contract or this one is the team's, they must be the same.
func (t Team) rightsOfSigner(from get, d *deployed, h *Header) (Rights, error) {
	rights, err := t.rightsIn(from, d, h.Account)
	proposedTo := h.ProposedTo()
	if err != nil || proposedTo == "" {
		return rights, err
	}

	if rights.IsTeams {
		rights.IsOwner = rights.IsOwner || proposedTo == d.owner && d.contract.Name == h.Contract
		return rights, nil
	}
	isForTeam, err := t.has(from, h.Contract)
	if err != nil || isForTeam {
		return rights, err
	}
	rights.IsOwner = proposedTo == d.owner
	if h.Kind == KindPatch { // a revert also uses the roles of RESOLVE ROLE that this account has
		rights.account = proposedTo
	}
	return rights, nil
}

// Contract returns the contract, or nil if it is missing.
func (r Rights) Contract() *Contract { return r.contract }

// IsGranted reports whether the account was given one of some roles, by the contract or by the directory.
func (r Rights) IsGranted(roles ...string) (bool, error) {
	for _, role := range roles {
		if isGranted, err := r.isGranted(role); err != nil || isGranted {
			return isGranted, err
		}
	}
	return false, nil
}

func (r Rights) isGranted(role string) (bool, error) {
	if r.contract == nil {
		return false, nil
	}
	if r.FollowsDirectory(role) {
		return r.IsEditor, nil
	}
	return HoldsRole(r.from, r.contract.Name, []string{role}, r.account)
}

// FollowsDirectory reports whether only the directory can give the account a role. A stored grant of it does not count, because it may be
// a copy from before the contract was the team's.
func (r Rights) FollowsDirectory(role string) bool {
	isAccount := strings.HasPrefix(string(r.account), ir.AccountPrefix)
	return r.IsTeams && role == editorRole && isAccount && r.contract.OwnerMay(ir.RightGrant+role)
}

// MayRun reports whether the visibility of an action lets the account run it. The owner has every role that the owner may grant.
func (r Rights) MayRun(a *Action) (bool, error) {
	actsAsOwner := r.IsOwner || r.IsEditor && IsTyped(a.Name)
	if a.Visibility != Role {
		return a.Visibility == Public || a.Visibility == Owner && actsAsOwner, nil
	}
	if actsAsOwner && grantableRole(r.contract, a.Roles) != "" {
		return true, nil
	}
	return r.IsGranted(a.Roles...)
}

// MayWrite reports whether the account may write the rows of the contract with SQL.
func (r Rights) MayWrite() (bool, error) {
	if r.contract == nil || !r.contract.OwnerMay(ir.RightWrite) {
		return false, nil
	}
	return r.MayRun(ir.AdhocAction(r.contract, ";"))
}

// maySet reports whether the account may choose a new value for a cell, see [Authority.MaySet]. table is the stored name.
func (r Rights) maySet(table, column string) (bool, error) {
	if r.contract == nil {
		return false, nil
	}
	if r.IsOwner {
		return r.contract.OwnerMay(ir.RightWrite), nil
	}
	if t := r.contract.TableStoredAs(table); t != nil { // rules have the present names
		table = t.Name
	}
	rule, ok, err := MergeRuleIn(r.from, r.contract.Name, table, column)
	if err == nil && !ok {
		rule, _, err = MergeRuleIn(r.from, r.contract.Name, table, "")
	}
	if err != nil {
		return false, err
	}
	return r.IsGranted(rule.Roles...)
}

// An Authority answers questions about rights outside a block, as the engine would in one.
type Authority struct {
	engine *Engine
	team   Team
}

// Under returns the Authority of a ledger with a team, which may be nil.
func (e *Engine) Under(team Team) Authority { return Authority{e, team} }

// Rights returns the rights of an account in a contract of the state that get reads. There are none in a missing contract.
func (a Authority) Rights(get func(key []byte) (value []byte, ok bool, err error), contract string, account objectstore.Account) (Rights, error) {
	d, err := a.engine.find(get, contract, "")
	if err != nil || d == nil {
		return Rights{}, err
	}
	return a.team.rightsIn(get, d, account)
}

// MaySet tells whether an account may choose a new value for a cell when it resolves a merge. These
// accounts may: the contract's owner, unless the contract says OWNER MAY NOT (WRITE), and accounts
// with a role that RESOLVE ROLE of the column's rule names. get reads the state that decides.
func (a Authority) MaySet(get func(key []byte) (value []byte, ok bool, err error), contract, table, column string, account objectstore.Account) (bool, error) {
	rights, err := a.Rights(get, contract, account)
	if err != nil {
		return false, err
	}
	return rights.maySet(table, column)
}

// Rights returns the rights of an account in a contract, inside the block.
func (s *Session) Rights(contract string, account objectstore.Account) (Rights, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d, err := s.find(contract)
	if err != nil || d == nil {
		return Rights{}, err
	}
	return s.block.Team.rightsIn(s.get, d, account)
}

// AssumeOwner prepares the request of a preview, whose account is the owner of its contract. If the contract is the team's, that owner
// may have lost their rights, so the request becomes a proposal to them.
func (s *Session) AssumeOwner(q *Request) error {
	rights, err := s.Rights(q.Contract, q.Account)
	if err == nil && rights.IsTeams && !rights.IsOwner {
		q.ProposedTo = q.Account
	}
	return err
}
