package apiclient

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/httpapi"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Contract is a contract on a branch of the server.
type Contract struct {
	*sqlcontract.Contract
	owner   objectstore.Account
	version int
	branch  jsonview.Branch
}

// Contract reads a contract. The empty branch is main.
func (c *Client) Contract(ctx context.Context, branch, name string) (Contract, error) {
	branch = cmp.Or(branch, mainBranch)
	on, err := c.usableBranch(branch)
	if err != nil {
		return Contract{}, err
	}
	contract, err := c.contractAt(ctx, branch, name)
	contract.branch = on
	return contract, err
}

func (c *Client) usableBranch(name string) (jsonview.Branch, error) {
	on, listed := c.branch(name)
	if !listed {
		return on, fault.New(fault.NoSuchBranch, "Name another one with --branch.", "the server has no branch %s that you may use", name)
	}
	return on, nil
}

func (c *Client) branch(name string) (_ jsonview.Branch, listed bool) {
	for _, b := range c.status.Branches {
		if b.Name == name {
			return b, true
		}
	}
	return jsonview.Branch{}, false
}

func (c *Client) contractAt(ctx context.Context, revision, name string) (Contract, error) {
	var full httpapi.FullContract
	if err := c.do(ctx, http.MethodGet, "/contracts/"+url.PathEscape(name)+"?at="+url.QueryEscape(revision), nil, &full); err != nil {
		return Contract{}, err
	}
	compiled, err := sqlcontract.Compile(name, full.Source)
	return Contract{
		Contract: compiled,
		owner:    objectstore.Account(full.Owner),
		version:  full.Version,
	}, err
}

// Receipt is the server's answer to a call.
type Receipt struct {
	httpapi.Receipt
	Changes []map[string]any `json:"changes"`
}

// Err returns why the call was refused, or nil if it has run or waits for its producer.
func (r Receipt) Err() error {
	if r.Waiting || r.Status == sqlcontract.StatusOK.String() {
		return nil
	}
	return refusal(r.Code, r.Reason, r.Next)
}

// Event converts an event of a receipt. It sorts the fields by name, because JSON has lost their order.
func Event(e jsonview.Event) sqlcontract.Event {
	event := sqlcontract.Event{Contract: e.Contract, Name: e.Name, Fields: slices.Sorted(maps.Keys(e.Fields))}
	for _, name := range event.Fields {
		event.Values = append(event.Values, cell(e.Fields[name]))
	}
	return event
}

// Read runs a READONLY action without a transaction.
func (c *Client) Read(ctx context.Context, contract Contract, call repo.Call) (r Receipt, err error) {
	q := httpapi.CallRequest{Contract: contract.Name, Action: call.Action, Branch: contract.branch.Name, Gas: call.GasLimit}
	if len(call.Args) > 0 {
		if q.Args, err = json.Marshal(jsonview.Cells(call.Args)); err != nil {
			return r, err
		}
	}
	body, err := json.Marshal(q)
	if err == nil {
		err = c.do(ctx, http.MethodPost, "/calls", body, &r)
	}
	return r, err
}

// Call signs and submits a call of a contract. With final, the server refuses it unless validators make the branch's blocks.
func (c *Client) Call(ctx context.Context, contract Contract, call repo.Call, final bool) (Receipt, error) {
	signed, err := c.sign(contract, call)
	if err != nil {
		return Receipt{}, err
	}
	return c.submit(ctx, signed, final, "Repeat the call only if it had an --idempotency-key.")
}

// submit sends a signed transaction. ifUnknown is the advice if no result arrives.
func (c *Client) submit(ctx context.Context, signed request.Request, final bool, ifUnknown string) (Receipt, error) {
	line, err := signed.Encode()
	if err != nil {
		return Receipt{}, err
	}
	path := "/transactions"
	if final {
		path += "?until=final"
	}
	var receipts [1]Receipt
	err = c.do(ctx, http.MethodPost, path, []byte(line), &receipts)
	if fault.Is(err, fault.Unreachable) || errors.Is(err, context.DeadlineExceeded) || final && receipts[0].Waiting {
		err = fault.New(fault.OutcomeUnknown, ifUnknown,
			"the server has sent no result for transaction %s, which may still be applied", signed.ID().Short())
	}
	return receipts[0], err
}

func (c *Client) sign(contract Contract, call repo.Call) (request.Request, error) {
	q := sqlcontract.Request{
		Kind:     sqlcontract.KindCall,
		Contract: contract.Name,
		Owners:   []objectstore.Account{contract.owner},
		Action:   call.Action,
		Args:     call.Args,
		GasLimit: call.GasLimit,
		Message:  call.Message,
	}
	if call.IdempotencyKey != "" {
		id, err := objectstore.ParseHash(c.status.Ledger)
		if err != nil {
			return request.Request{}, err
		}
		salt, err := sqlcontract.IdempotencySalt(id, contract.Name, contract.owner, call.Action, call.IdempotencyKey)
		if err != nil {
			return request.Request{}, err
		}
		q.Salt, q.Keyed = salt, true
	}
	return c.signFor(contract.branch, q)
}

// signFor completes a request for the client's account and for a branch, and signs it.
func (c *Client) signFor(on jsonview.Branch, q sqlcontract.Request) (_ request.Request, err error) {
	if q.Ledger, err = objectstore.ParseHash(c.status.Ledger); err != nil {
		return request.Request{}, err
	}
	if q.Branch, err = objectstore.ParseHash(on.ID); err != nil {
		return request.Request{}, err
	}
	q.Account = c.Account()
	q.Keys = c.status.Keys
	q.Price = on.Offer
	q.Stays = on.Scratch
	q.Created = time.Now()
	if c.status.Stranger && on.Current && q.Kind == sqlcontract.KindCall {
		q.Expiry = q.Created.Add(ledger.StrangerLife)
	}

	anyKeys := func(objectstore.Account, []byte) (bool, error) { return true, nil } // the server checks that they are the account's
	t, err := sqlcontract.NewVerifier(q.Ledger).Had(anyKeys).Sign(q, c.conn.Key, nil)
	if err != nil {
		return request.Request{}, err
	}
	return request.OfCall(t)
}
