package replicate

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// Recipient is repo.FollowOptions.Recipient. If it is nil, the user has chosen the other replica, and trusts it.
type Recipient func() (account objectstore.Account, isKnown bool)

// recipientReads reports whether the other replica could fetch a branch now. nil stands for the directory.
func (p *pair) recipientReads(rec *branch.Record) (bool, error) {
	if p.recipient == nil {
		return true, nil
	}
	account, isKnown := p.recipient()
	if !isKnown {
		return false, nil
	}
	state, err := p.ledger.DD().Head()
	if err != nil {
		return false, err
	}
	if refusal := ledger.MayRead(state, account, rec); refusal != nil {
		return false, ownFailure(refusal)
	}
	if refusal := p.ledger.For(account).CheckUnrestricted("fetch it"); refusal != nil {
		return false, ownFailure(refusal)
	}
	return true, nil
}

// readableByRecipient leaves out the requests for branches that the other replica may not read.
func (p *pair) readableByRecipient(list []request.Status) (readable []request.Status, err error) {
	if p.recipient == nil {
		return list, nil
	}
	reads := map[string]bool{"": true} // a change of the directory has no branch
	for _, st := range list {
		if _, isDecided := reads[st.Branch]; !isDecided {
			rec, err := p.ledger.Record(st.Branch)
			if fault.Is(err, fault.NoSuchBranch) {
				continue
			}
			if err != nil {
				return nil, err
			}
			if reads[st.Branch], err = p.recipientReads(&rec); err != nil {
				return nil, err
			}
		}
		if reads[st.Branch] {
			readable = append(readable, st)
		}
	}
	return readable, nil
}

// checkOperator fails if the other replica is the server of a member from whom read rules hide data. It may have got the ledger before
// the rules were deployed. signers are the accounts for which it signs.
func (r *Replica) checkOperator(signers []string) error {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return err
	}
	var restricted objectstore.Account
	for _, signer := range signers {
		account := objectstore.Account(signer)
		restrictions, err := r.ledger.AccessOf(account)
		if err != nil || restrictions == nil {
			return err
		}
		isMember, err := state.IsMember(account)
		if err != nil {
			return err
		}
		if isMember {
			restricted = account
		}
	}
	if restricted == "" {
		return nil
	}
	return fault.New(fault.WouldDisclose, "To let that server have all data: aergo peers add NAME "+string(restricted)+" --disclose",
		"nothing was sent, because read rules hide data from %s, who runs that server", r.ledger.Called(restricted))
}
