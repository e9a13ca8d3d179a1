package hostapi

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sqlcontract/txformat"
)

// maxUnfinished is the largest size of the operations of one unfinished removal in JSON.
const maxUnfinished = 64 << 10

func (c caller) holdings(of hosting.Holder) (h hosting.Holdings, err error) {
	err = c.admin(of.Place, func(_ string, s *gateway.Session) (err error) {
		h, err = hosting.HoldingsIn(c.ctx, s.Repository, of.Account)
		return err
	})
	return h, err
}

func (c caller) ownWork(place string) (w hosting.Work, err error) {
	err = c.member(place, func(_ string, s *gateway.Session) (err error) {
		w, err = hosting.WorkIn(c.ctx, s.Repository, s.Account)
		return err
	})
	return w, err
}

// unfinishedRecord names the record with the signatures for the removal of a person. Any text can name the person.
func unfinishedRecord(place, who string) string {
	return fmt.Sprintf("%sremovals/%x", tenant.RecordsOf(place), sha256.Sum256([]byte(who)))
}

func (c caller) unfinished(who hosting.Named) (ops []dd.SignedOperation, err error) {
	err = c.admin(who.Place, func(place string, _ *gateway.Session) error {
		data, err := c.records.Get(unfinishedRecord(place, who.Name))
		if err != nil || data == nil {
			return err
		}
		return json.Unmarshal(data, &ops)
	})
	return ops, err
}

func (c caller) putUnfinished(removal hosting.Unfinished) error {
	data, err := json.Marshal(removal.Operations)
	if err != nil {
		return err
	}
	if len(data) > maxUnfinished {
		return fault.New(fault.InvalidArgument, "", "an unfinished removal may have at most %d KiB", maxUnfinished>>10)
	}

	return c.admin(removal.Place, func(place string, _ *gateway.Session) error {
		record := unfinishedRecord(place, removal.Name)
		if err := c.records.Delete(record); err != nil || len(removal.Operations) == 0 {
			return err
		}
		isStored, err := c.records.Claim(record, data)
		if err != nil || isStored {
			return err
		}
		return fault.New(fault.StateConflict, "Run the command again.", "another admin has signed this removal at the same time")
	})
}

// withdraw runs a request that takes access away. It counts against no quota of bytes, and also runs in an archived ledger.
func (c caller) withdraw(w hosting.Withdrawal) error {
	q, err := request.Parse(w.Request)
	if err != nil {
		return fault.New(fault.InvalidRequest, "", "the request cannot be read: %v", err)
	}

	return c.member(w.Place, func(place string, s *gateway.Session) error {
		if err := c.check(place, s, nil); err != nil {
			return err
		}
		takesAway, err := c.takesAccessAway(s.Repository, q)
		if err != nil {
			return err
		}
		if !takesAway {
			return fault.New(fault.InvalidRequest, "Send it with: aergo push", "this request takes no access away")
		}
		return c.ledgers.Write(place, func(n repo.Node) error { return c.runWithdrawal(n, s.Account, q) })
	})
}

func (c caller) runWithdrawal(n repo.Node, sender objectstore.Account, q request.Request) error {
	answers, err := n.WithoutQueue().Accept(c.ctx, sender, []request.Request{q})
	if err != nil {
		return err
	}
	answer := answers[0]
	if answer.Err != nil || q.Kind == request.Change || answer.Receipt.Status == sqlcontract.StatusOK {
		return answer.Err
	}
	return fault.New(fault.StateConflict, "To see why: aergo show "+answer.Transaction.Short(), "the call that revokes the role has failed")
}

// takesAccessAway reports whether a request revokes a role of a contract, or is a change that hosting.TakesAccessAway accepts.
func (c caller) takesAccessAway(r *repo.Repository, q request.Request) (bool, error) {
	if q.Kind == request.Change {
		_, change, err := dd.DecodeOperation(q.Data)
		return err == nil && hosting.TakesAccessAway(change), nil
	}
	if q.Kind != request.Transaction {
		return false, nil
	}

	header, err := sqlcontract.DecodeHeader(q.Data)
	isRevocation := err == nil && header.Kind == sqlcontract.KindCall && header.Contract == ledger.RoleContract && header.Action == "revoke"
	if !isRevocation {
		return false, nil
	}
	args, err := txformat.DecodeArguments(header.Arguments, q.Blind, q.Arguments)
	if err != nil {
		return false, fault.New(fault.InvalidRequest, "", "the request cannot be read: %v", err)
	}

	account, _ := args["account"].(string)
	h, err := hosting.HoldingsIn(c.ctx, r, objectstore.Account(account))
	endsIt := func(g hosting.ContractGrant) bool { // any other call would only fill the disk
		return g.Owner == header.Account && bytes.Equal(g.BranchID[:], header.Branch) && args["contract"] == g.Contract && args["role"] == g.Role
	}
	return slices.ContainsFunc(h.Revocable, endsIt), err
}
