package pgclient

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Contracts has the contracts of a branch.
type Contracts struct {
	state objectstore.Hash // the last state known to have these contracts; zero for a caller
	ID    string           // changes with any of them
	List  []*sqlcontract.Contract
}

// Contracts returns the contracts that the next statement sees.
func (c *Client) Contracts() (*Contracts, error) {
	has, err := c.committedContracts()
	if err != nil {
		return nil, err
	}
	list, err := c.SQL.Contracts(c.Gate.View, has.List)
	if err != nil || slices.Equal(list, has.List) {
		return has, err
	}
	return &Contracts{ID: fmt.Sprint(slicesx.Map(list, func(x *sqlcontract.Contract) string { return x.Name + x.Code.String() })), List: list}, nil
}

// lookup says when the head of a revision was last read.
type lookup struct {
	statement context.Context
	revision  string
	refs      int // their version in the store
}

// committedContracts returns the contracts of the branch. It looks at its head at most once for each statement, and only if a ref has changed.
// That includes the directory's head, and so the right to read the branch.
func (c *Client) committedContracts() (*Contracts, error) {
	now := lookup{statement: c.Context(), revision: c.Revision(), refs: c.hasFor.refs}
	if now == c.hasFor {
		return c.has, nil
	}
	var stable bool
	now.refs, stable = c.Gate.View.Ledger().Store().RefsVersion()
	if !stable || c.caller != nil || now.refs != c.hasFor.refs || now.revision != c.hasFor.revision {
		if err := c.refreshContracts(now.revision); err != nil {
			return nil, err
		}
	}
	c.hasFor = now
	return c.has, nil
}

// refreshContracts reads the contracts anew if one has changed.
func (c *Client) refreshContracts(at string) error {
	if c.caller != nil {
		return c.refreshCallable()
	}
	l := c.Gate.View.Ledger()
	state, err := c.SQL.State(sqlsession.Target{Repository: c.Gate.View, Revision: c.Branch})
	if err != nil {
		return err
	} else if c.has != nil && !c.has.state.IsZero() && l.Engine().SharesContracts(c.has.state, state) {
		c.has.state = state
		return nil
	}
	infos, err := l.Contracts(at)
	if err != nil {
		return err
	}
	of := fmt.Sprint(infos)
	if c.has != nil && c.has.ID == of {
		c.has.state = state
		return nil
	}
	list, err := sqlsession.Deployed(l, at, infos)
	if err != nil {
		return err
	}
	c.has = &Contracts{state, of, list}
	return nil
}

// refreshCallable reads the contracts of a user who may only call. They also depend on the token, which can change at any time.
func (c *Client) refreshCallable() error {
	infos, err := c.caller.Contracts(c.Branch)
	of := fmt.Sprint(infos)
	if err != nil || c.has != nil && c.has.ID == of {
		return err
	}
	list := make([]*sqlcontract.Contract, len(infos))
	for i, info := range infos {
		if list[i], err = c.caller.ActiveContract(c.Branch, info.Name); err != nil {
			return err
		}
	}
	c.has = &Contracts{ID: of, List: list}
	return nil
}

// ContractOfAction returns the name of the one contract that has an action.
func ContractOfAction(contracts []*sqlcontract.Contract, action string) (string, error) {
	var in []string
	for _, contract := range contracts {
		if contract.Action(action) != nil {
			in = append(in, contract.Name)
		}
	}
	switch len(in) {
	case 0:
		return "", NewError("42883", "no contract has an action "+action, "")
	case 1:
		return in[0], nil
	}
	return "", NewError("42725", "several contracts have an action "+action, "CALL "+in[0]+"."+action+"(…), or that of "+strings.Join(in[1:], ", "))
}
