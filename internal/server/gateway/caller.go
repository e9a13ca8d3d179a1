package gateway

import (
	"cmp"
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const mainBranch = string(branch.Main)

// Definitions gives the contracts at a revision. A ledger and a [Caller] implement it.
type Definitions interface {
	Contracts(revision string) ([]ledger.ContractInfo, error)
	Contract(revision, name string) (*sqlcontract.Contract, ledger.ContractInfo, error)
	ActiveContract(revision, name string) (*sqlcontract.Contract, error)
}

// Definitions returns the contracts that the client can know at a revision.
func (s *Session) Definitions(revision string) (Definitions, error) {
	caller, err := s.Caller(revision)
	if caller == nil {
		return s.View.Ledger(), err
	}
	return caller, err
}

// A Caller has all that a client learns of a branch on which it may call, but not read: how to sign for the branch, and the current
// definitions of the contracts that it can call. Its methods are about that branch, whatever revision they get.
type Caller struct {
	Branch string

	whole     *ledger.Ledger // checks no rights
	client    Client
	directory dd.State
	stranger  bool
}

// Caller returns nil unless name is a branch on which the client may only call. The empty name means main.
func (s *Session) Caller(name string) (*Caller, error) {
	if !s.calls {
		return nil, nil
	}
	c := &Caller{Branch: cmp.Or(name, mainBranch), whole: s.Repository.Ledger(), client: s.Client}
	record, err := c.whole.Record(c.Branch)
	if err != nil {
		return nil, localOnly(err)
	}
	if c.directory, err = c.whole.DD().Head(); err != nil {
		return nil, err
	}
	if reads, err := ledger.Reads(c.directory, s.Account, record); reads || err != nil {
		return nil, err
	}
	c.stranger, err = c.directory.IsStranger(s.Account, record.ID)
	if err == nil && !c.stranger {
		err = dd.Decide(c.directory, ledger.Question(dd.RightCall, s.Account, record))
	}
	if err != nil {
		return nil, localOnly(err)
	}
	return c, nil
}

// TakesCalls reports whether the client has the role caller, or a contract is open to it.
func (s *Session) TakesCalls() bool { return s.calls }

// OnlyCallsWith reports whether a request is for a branch on which the client may only call.
func (s *Session) OnlyCallsWith(q request.Request) (bool, error) {
	if !s.calls {
		return false, nil
	}
	st, err := request.Look(s.Repository.Ledger(), q)
	if err != nil || st.Branch == "" {
		return false, localOnly(err)
	}
	caller, err := s.Caller(st.Branch)
	return caller != nil, err
}

// localOnly drops a refusal that would tell whether a branch exists. The client gets the refusal of its view instead.
func localOnly(err error) error {
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		return nil
	}
	return err
}

// Branches lists the branches that the client can read, and then those on which it can only call. These have no head.
func (s *Session) Branches() ([]ledger.Branch, error) {
	var list []ledger.Branch
	if !s.CallsOnly {
		var err error
		if list, err = s.View.Ledger().Branches(); err != nil || !s.calls {
			return list, err
		}
	}
	all, err := s.Repository.Ledger().Branches()
	for _, b := range all {
		if caller, err := s.Caller(b.Name); err != nil {
			return nil, err
		} else if caller != nil {
			list = append(list, ledger.Branch{Name: b.Name, ID: b.ID, Current: b.Name == mainBranch, Registered: true, Price: b.Price, Offer: b.Offer})
		}
	}
	return list, err
}

// Contracts lists the contracts that the client can call.
func (c *Caller) Contracts(string) (list []ledger.ContractInfo, err error) {
	all, err := c.whole.Contracts(c.Branch)
	for _, info := range all {
		if callable, err := c.canCall(info); err != nil {
			return nil, err
		} else if callable {
			list = append(list, info)
		}
	}
	return list, err
}

// Contract returns a contract that the client can call. Any other looks as if it did not exist.
func (c *Caller) Contract(_, name string) (*sqlcontract.Contract, ledger.ContractInfo, error) {
	contract, info, err := c.whole.Contract(c.Branch, name)
	callable := false
	if err == nil && info.Name == name { // not an older version
		callable, err = c.canCall(info)
	}
	if !callable {
		missing := fault.New(fault.NotDeployed, "Check the name, or ask an admin what you may call.", "there is no contract %s that you may call", name)
		return nil, ledger.ContractInfo{}, cmp.Or[error](localOnly(err), missing)
	}
	return contract, info, err
}

// ActiveContract is Contract without the description.
func (c *Caller) ActiveContract(_, name string) (*sqlcontract.Contract, error) {
	contract, _, err := c.Contract(c.Branch, name)
	return contract, err
}

func (c *Caller) canCall(info ledger.ContractInfo) (bool, error) {
	switch {
	case sqlcontract.IsSystem(info.Name):
		return false, nil
	case c.stranger:
		return c.directory.IsOpen(info.Name, info.Owner)
	case c.client.May == nil:
		return true, nil
	}
	contract, err := c.whole.ActiveContract(c.Branch, info.Name)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(contract.Actions, func(a *sqlcontract.Action) bool { return c.client.May(info.Name, a.Name) == nil }), nil
}

// Refusal returns the error for all that a caller cannot do.
func (c *Caller) Refusal() error { return errCallsOnly() }

// Query runs a query that needs no table, such as the SELECT 1 of a connection pool. It runs on an empty state without a past.
func (c *Caller) Query(ctx context.Context, sql string, args ...any) (*sqlcontract.Rows, error) {
	empty, err := c.whole.TreeOf(prolly.Empty(c.whole.Nodes()).Root())
	if err != nil {
		return nil, err
	}
	defer empty.Close()
	rows, err := empty.Query(ctx, sql, args...)
	if err != nil {
		return nil, cmp.Or(localOnly(err), c.Refusal())
	}
	return rows, nil
}

// Call returns the call of a CALL statement, and its action. The arguments cannot read tables.
func (c *Caller) Call(ctx context.Context, st *sqlcontract.CallStatement, params []any) (repo.Call, *sqlcontract.Action, error) {
	contract, err := c.ActiveContract(c.Branch, st.Contract)
	if err != nil {
		return repo.Call{}, nil, err
	}
	call, err := repo.CallOf(contract, st, params, func(sql string, args ...any) (*sqlcontract.Rows, error) { return c.Query(ctx, sql, args...) })
	call.Branch = c.Branch
	return call, contract.Action(st.Action), err
}
