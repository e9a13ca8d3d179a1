package repo

import (
	"context"
	"crypto"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/request"
)

// RunContributions runs the changes that colleagues have sent to the unregistered branches of key, and that a fetch has brought. Each runs with
// the rights of its signer. Push then takes the blocks and the refusals to the server. After an error it returns the answers so far.
func (r *Repository) RunContributions(ctx context.Context, key crypto.Signer) ([]Answer, error) {
	if err := r.admitWrite(ctx); err != nil {
		return nil, err
	}

	account, err := r.ledger.AccountFor(key)
	if err != nil {
		return nil, err
	}
	runnable, err := request.For(r.ledger, account)
	if err != nil {
		return nil, err
	}
	var list []request.Request
	for _, st := range runnable {
		received, err := request.Received(r.ledger, st.ID)
		if err != nil {
			return nil, err
		}
		if received {
			list = append(list, st.Request)
		}
	}

	answers, err := r.Run(ctx, key, list...)
	if err != nil {
		return answers, err
	}
	return answers, r.ReturnRefusals(key, list, answers)
}

// ReturnRefusals rejects the received contributions that Run has not admitted, so that Push tells their senders why. answers[i] belongs
// to list[i].
func (r *Repository) ReturnRefusals(key crypto.Signer, list []request.Request, answers []Answer) error {
	if err := r.admitWrite(context.Background()); err != nil {
		return err
	}

	for i, a := range answers {
		q := list[i]
		why, err := r.rejectionOfContribution(key, q, a.Err)
		if err != nil {
			return err
		}
		if why == nil {
			continue
		}
		q.Refused = why
		if err := r.refuse(q); err != nil {
			return err
		}
	}
	return nil
}

// rejectionOfContribution returns the signed rejection of a received contribution that was not admitted. It returns nil for other requests,
// and if the contribution may still run.
func (r *Repository) rejectionOfContribution(key crypto.Signer, q request.Request, why error) (*request.Refusal, error) {
	refusal := request.RefusalOf(why)
	if refusal == nil || fault.Local(why) || fault.IsLocalFailure(why) || fault.Is(why, fault.RequestDone) {
		return nil, nil
	}
	if received, err := request.Received(r.ledger, q.ID()); err != nil || !received {
		return nil, err
	}

	rejection, err := r.signRejection(key, q, refusal.AsReason())
	if ledger.IsDenial(err) { // the branch is somebody else's
		return nil, nil
	}
	return rejection, err
}
