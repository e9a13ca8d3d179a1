package audit

import (
	"cmp"
	"context"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/ledger"
)

// VerifyDirectory verifies the chain of the directory again, from the genesis on, and trusts only
// the ledger id. It checks signatures, rights, order and every state root.
func VerifyDirectory(ctx context.Context, r *ledger.Ledger) (dd.Report, error) {
	head, err := r.DD().Head()
	if err != nil {
		return dd.Report{}, ledger.Failed("the directory", err)
	}
	s, err := dd.VerifyChain(r.Store(), r.ID(), head.Block().ID)
	if err != nil {
		return dd.Report{}, ledger.Failed("the directory", err)
	}
	rep := dd.ReportOf(s)
	for b, err := range r.DD().Log() {
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return dd.Report{}, err
		}
		rep.Operations += len(b.Operations)
	}
	other, err := r.OtherLine(s)
	if err != nil || other == nil {
		return rep, err
	}
	g, err := r.DD().Genesis()
	if err != nil {
		return rep, err
	}
	genesis, err := g.Encode()
	if err != nil {
		return rep, err
	}
	chain, err := dd.ChainTo(r.DD(), rep.Block)
	if err != nil {
		return rep, err
	}
	if rep.Fork, err = dd.ForkOf(genesis, chain, other); err != nil {
		return rep, ledger.Failed("the directory's second chain", err)
	}
	return rep, nil
}

// contested checks each branch for which there is evidence that its producer published two heads.
// It fails if the admins have not decided.
func (v *run) contested() error {
	list, err := v.r.DD().Evidence()
	if err != nil {
		return ledger.Failed("the evidence", err)
	}
	for _, e := range list {
		if err := v.r.DD().CheckContested(v.directory, e.A.Branch); err != nil {
			return ledger.Failed("the head statements of branch "+e.A.Branch.Short(), err)
		}
	}
	return nil
}
