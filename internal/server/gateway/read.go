package gateway

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// strangerPause is the pause after a stranger's read, as a multiple of its duration. Such reads are free, and so
// are keys. With 3, the strangers of a ledger get a quarter of one core together.
const strangerPause = 3

// Read runs a READONLY action as the client, without a transaction or a fee. The client must be allowed to read the branch, or to make
// the call. If the action itself fails, there is a receipt beside the error.
// address is as in Acquire.
func (g *Gateway) Read(ctx context.Context, s *Session, address string, call repo.Call) (none sqlcontract.Receipt, err error) {
	hasRole, err := s.hasRole()
	if err != nil {
		return none, err
	}
	var done func()
	switch {
	case hasRole:
		done, err = g.slots.Acquire(ctx, address)
	case call.GasLimit > sqlcontract.DefaultGas:
		err = fault.New(fault.StrangerRefused, "Give the call a lower gas limit.", "without a role, you can read with at most %d gas", sqlcontract.DefaultGas)
	default:
		done, err = g.StrangersTurn(ctx, s.Dir(), address)
	}
	if err != nil {
		return none, err
	}
	defer done()

	caller, err := s.Caller(call.Branch)
	if err != nil {
		return none, err
	}
	if caller == nil {
		return s.View.CallReadOnly(ctx, call.Branch, s.Account, call)
	}
	if err := s.checkRead(ctx, caller, call); err != nil {
		return none, err
	}
	return s.Repository.CallReadOnly(ctx, caller.Branch, s.Account, call)
}

// checkRead fails if a caller would learn more from a read than from the same call in a transaction.
func (s *Session) checkRead(ctx context.Context, c *Caller, call repo.Call) error {
	contract, info, err1 := c.Contract(c.Branch, call.Contract)
	record, err2 := c.whole.Record(c.Branch)
	if err := cmp.Or(err1, err2, c.directory.CheckRevokedAs(s.Account)); err != nil {
		return err
	}
	h := sqlcontract.Header{Kind: sqlcontract.KindCall, Account: s.Account, Contract: call.Contract, Action: call.Action}
	if err := c.whole.CheckHeader(record, h); err != nil || !c.stranger || personal.IsOf(call.Contract, info.Owner) {
		return err
	}

	// A stranger uses no role of any other contract, not even through a PUBLIC action. The engine enforces that only in transactions.
	privileged := func(a *sqlcontract.Action) bool {
		return a.ReadOnly && (a.Visibility == sqlcontract.Owner || a.Visibility == sqlcontract.Role)
	}
	if !slices.ContainsFunc(contract.Actions, privileged) {
		return nil
	}
	roles, err := s.Repository.Query(ctx, c.Branch, "SELECT 1 FROM aergo_role.role WHERE contract = ?1 AND account = ?2", call.Contract, string(s.Account))
	if err != nil {
		return err
	}
	defer roles.Close()
	if roles.Next() || info.Owner == s.Account {
		return fault.New(fault.CallerNotAllowed, "Ask an admin for the role caller.", "you have rights in contract %s but none on %s, so you cannot use its READONLY actions", call.Contract, c.Branch)
	}
	return roles.Err()
}

func (s *Session) hasRole() (bool, error) {
	state, err := s.Repository.Ledger().DD().Head()
	if err != nil || s.Member {
		return s.Member, err
	}
	return state.IsCaller(s.Account)
}

// StrangersTurn waits until a stranger may read the ledger in dir. Each network address has one place in the queue.
func (g *Gateway) StrangersTurn(ctx context.Context, dir, address string) (done func(), err error) {
	leaveQueue, err := g.strangers.Acquire(ctx, "address "+address)
	if err != nil {
		return nil, err
	}
	defer leaveQueue()
	release, err := g.strangers.Acquire(ctx, "ledger "+dir)
	if err != nil {
		return nil, err
	}
	began := time.Now()
	return func() { time.AfterFunc(strangerPause*time.Since(began), release) }, nil
}
