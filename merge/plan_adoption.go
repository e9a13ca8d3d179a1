package merge

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Some transactions can arrive only if the merging account signs their change again, which is called adoption. For example, the author of a
// branch has left the team, and the target no longer admits their signature. This file tells Decide whether a replay needs that. It also
// finds the opposite case: the target has a change already under another signature, so that the replay has repeated it. Restating handles
// both.

// findAdoption returns a finding if a replay has a transaction to adopt, a retry, or a call that the target has got through an adoption.
// Otherwise it returns nil.
func (p *Planner) findAdoption(s *sqlcontract.Session, outcomes []Outcome) (*Finding, error) {
	found, err := p.findAdoptedContract(s, outcomes)
	if err != nil {
		return nil, err
	}
	if p.hasRetry {
		found = &Finding{Kind: Orphaned, Text: "transactions must be signed again, because " + p.terms.Target + " has excluded them before"}
	}
	for _, o := range outcomes {
		orphan, err := incoming.OrphanOf(p.terms, o.Transaction)
		if err != nil {
			return nil, err
		}
		if orphan != nil {
			found = &Finding{Kind: Orphaned, Text: "transactions must be signed again, because " + p.terms.Target + " does not admit their signer"}
		}

		h := o.Transaction.Header()
		if _, restates := h.Restates(); !restates || verdict.MayBeEdit(h) || o.IsExcluded() && p.canOnlyReplay(s) || found != nil {
			continue
		}
		repeats, err := p.past.reader().HasChangeOf(Pick{Transaction: o.Transaction, Block: o.Block})
		if err != nil {
			return nil, err
		}
		if repeats {
			found = &Finding{Kind: Orphaned, Text: "a call was signed again, and " + p.terms.Target + " has it already with another signature"}
		}
	}
	if found == nil {
		return p.findUnrecorded(outcomes)
	}
	return found, nil
}

// findAdoptedContract returns a finding if a replay has excluded a transaction for which FollowsAdoptedContract holds. Otherwise it returns nil.
func (p *Planner) findAdoptedContract(s *sqlcontract.Session, outcomes []Outcome) (*Finding, error) {
	for _, o := range outcomes {
		if o.Receipt.Code != fault.ContractOwnerChanged {
			continue
		}
		follows, err := p.contracts.FollowsAdoptedContract(s, o.Transaction)
		if err != nil {
			return nil, err
		}
		if follows {
			cause := o.Transaction.Header().Contract + " has a new owner on " + p.terms.Target
			return &Finding{Kind: Orphaned, Text: "transactions must be signed again, because " + cause}, nil
		}
	}
	return nil, nil
}

// findUnrecorded returns a finding if a replay has repeated a change for which RepeatsUnrecorded holds. Otherwise it returns nil.
func (p *Planner) findUnrecorded(outcomes []Outcome) (*Finding, error) {
	for _, o := range outcomes {
		repeats, err := p.past.reader().RepeatsUnrecorded(Pick{Transaction: o.Transaction, Block: o.Block})
		if err != nil {
			return nil, err
		}
		if repeats {
			return &Finding{Kind: Orphaned, Text: p.terms.Target + " has a change of the source already, with another signature"}, nil
		}
	}
	return nil, nil
}
