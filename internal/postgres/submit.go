package postgres

import (
	"context"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/internal/preview"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// commit signs a call with the user's key, and waits for its block.
func (c *session) commit(call repo.Call) (repo.Result, error) {
	if err := c.user.May(call.Contract, call.Action); err != nil {
		return repo.Result{}, err
	}
	st, err := c.Repository.Ask(c.life, c.user.Key, call, "")
	if err != nil {
		return repo.Result{}, err
	}
	producer := preview.Producer(c.Repository, c.Producer, c.user.Key, c.branch)
	answers, err := c.Repository.Node(producer).Accept(context.WithoutCancel(c.life), c.account, []request.Request{st.Request})
	if err != nil {
		return repo.Result{}, err
	}
	res := answers[0]
	switch {
	case res.Err != nil:
		return repo.Result{}, res.Err
	case res.Waiting:
		c.Send(&pgproto3.NoticeResponse{Severity: "NOTICE", SeverityUnlocalized: "NOTICE", Code: "00000", Message: "the call waits for the producer of the branch"})
		return repo.Result{}, nil
	}
	if r := res.Receipt; r.Status != sqlcontract.StatusOK {
		return repo.Result{}, fault.New(r.Code, "No row changed. The ledger records the attempt: aergo show "+res.Transaction.Short(), "%s", sqlcontract.Explain(r))
	}
	return res.Result, nil
}
