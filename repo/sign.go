package repo

import (
	"context"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Every transaction that this package makes begins in signer.prepareCall, and preparedCall.sign signs it. Only Ask takes it unsigned,
// because a request collects its signatures one by one.
//
// A rule for all writes does not belong here, because other machines sign too. See write_rules.go.

// preparation has the deliberate differences between the callers of prepareCall.
type preparation struct {
	// keysOf is the contract whose generated keys the call reserves. If it is nil, the call reserves none.
	keysOf *sqlcontract.Contract
	// hideFiles leaves out checkFilesStored, whose error would tell a server's client which files the server has.
	hideFiles bool
	// commits is told the id of the transaction before that can take effect.
	commits commitOf
}

// A preparedCall is a completed call, deploy or patch. Its request can be amended until it is signed.
type preparedCall struct {
	by      signer
	request sqlcontract.Request
	needs   sqlcontract.KeyNeeds // the generated keys that are not reserved yet
	commits commitOf

	// signOnce keeps its result here.
	signed  sqlcontract.VerifiedTransaction
	signErr error
}

// prepareCall completes a request for the signer's branch, checks its files, and finds out which keys it generates.
func (s signer) prepareCall(q sqlcontract.Request, how preparation) (preparedCall, error) {
	q, err := s.complete(q)
	if err != nil {
		return preparedCall{}, err
	}
	if !how.hideFiles {
		if err := s.r.checkFilesStored(q.Args); err != nil {
			return preparedCall{}, err
		}
	}

	needs, err := s.keysNeeded(how.keysOf, q)
	if err != nil {
		return preparedCall{}, err
	}
	return preparedCall{by: s, request: q, needs: needs, commits: how.commits}, nil
}

// prepareRequest is prepareCall for a transaction that travels as a request. Servers make these for their clients, and the producer
// checks their files.
func (s signer) prepareRequest(ctx context.Context, q sqlcontract.Request, commits commitOf) (preparedCall, error) {
	contract, err := s.contractCalledBy(q)
	if err != nil {
		return preparedCall{}, err
	}
	p, err := s.prepareCall(q, preparation{keysOf: contract, hideFiles: true, commits: commits})
	if err != nil {
		return preparedCall{}, err
	}
	if err := p.reserveAhead(ctx); err != nil {
		return preparedCall{}, err
	}
	return p, nil
}

// reserveAhead reserves the keys of a call that is signed before its block begins, perhaps for another producer. A trial runs after
// the calls that wait here.
func (p *preparedCall) reserveAhead(ctx context.Context) error {
	r := p.by.r
	if err := r.seedIf(p.needs.Varies, &p.request); err != nil {
		return err
	}

	var err error
	if p.needs.Trial {
		err = p.reserveAfterPending(ctx)
	} else {
		err = p.by.reserve(&p.request, p.needs, nil)
	}
	if err != nil {
		return err
	}
	p.needs = sqlcontract.KeyNeeds{}
	return p.by.saveCursorsFor(p.request)
}

// reserveAfterPending counts the keys in a trial, and reserves them. If the call cannot be tried here, its keys come from its seed.
func (p *preparedCall) reserveAfterPending(ctx context.Context) error {
	err := p.by.r.afterPending(ctx, string(p.by.record.Name), func(d *draft) error { return p.by.reserve(&p.request, p.needs, d) })
	if fault.Is(err, branch.ShallowCode) || fault.Is(err, fault.MergeBlockFull) {
		return nil
	}
	return err
}

// sign reserves the keys that the call still needs, signs it, and announces its id. d is the draft for the trial that counts the keys.
// It may be nil if they need none.
func (p *preparedCall) sign(d *draft) (none sqlcontract.VerifiedTransaction, err error) {
	if err := p.by.reserve(&p.request, p.needs, d); err != nil {
		return none, err
	}
	p.needs = sqlcontract.KeyNeeds{}

	r := p.by.r
	t, err := r.ledger.Verifier().Sign(p.request, p.by.key, r.random)
	if err != nil {
		return none, err
	}
	if err := p.commits.announce(t.ID()); err != nil {
		return none, err
	}
	return t, nil
}

// signOnce is sign, but repeats its first result. A call whose block is given up must run again as the same transaction.
func (p *preparedCall) signOnce(d *draft) (sqlcontract.VerifiedTransaction, error) {
	if p.signed.ID().IsZero() && p.signErr == nil {
		p.signed, p.signErr = p.sign(d)
	}
	return p.signed, p.signErr
}

// sign prepares and signs a transaction that reserves no keys.
func (s signer) sign(q sqlcontract.Request) (sqlcontract.VerifiedTransaction, error) {
	p, err := s.prepareCall(q, preparation{})
	if err != nil {
		return sqlcontract.VerifiedTransaction{}, err
	}
	return p.sign(nil)
}

// signFunc returns the transaction of a call that is about to run in a draft.
type signFunc func(*draft) (sqlcontract.VerifiedTransaction, error)

// signedAlready returns the signFunc of a transaction.
func signedAlready(t sqlcontract.VerifiedTransaction) signFunc {
	return func(*draft) (sqlcontract.VerifiedTransaction, error) { return t, nil }
}
