package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/internal/engine/mergechoice"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/peers/election"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// CallRequest is a call of an action that is not signed yet.
type CallRequest struct {
	Contract string          `json:"contract" example:"shop"`
	Action   string          `json:"action" example:"sell"`
	Args     json.RawMessage `json:"args,omitempty" doc:"arguments by name; write a BLOB as a hexadecimal string that begins with 0x, a DECIMAL as a string or a number, and a DATE, TIMESTAMP or UUID as a string" example:"{\"sku\": \"tea\", \"n\": 2}"`
	Branch   string          `json:"branch,omitempty" doc:"branch name (default: main)"`
	Key      string          `json:"idempotency_key,omitempty" doc:"repeating a call with the same key returns the original result"`
	Gas      uint64          `json:"gas_limit,omitempty"`
	Message  string          `json:"message,omitempty" doc:"text that explains the call; it is signed with it"`
}

// MergeChoice settles conflicts of a merge.
type MergeChoice struct {
	Path  string  `json:"path" doc:"path of the conflict; for a whole SQL transaction or import, the id of one of its transactions" example:"shop.item[tea].price"`
	Take  string  `json:"take" enum:"ours,theirs,set" doc:"which value to keep: the target's, the source's, or the one in value; for a transaction, ours leaves it out, and theirs accepts the loss"`
	Value *string `json:"value,omitempty" doc:"for set, the new value as a string; omit it for NULL"`
}

// writeRoutes adds the routes that prepare and submit requests.
func writeRoutes(api huma.API) {
	addRoute(api, "POST", "/transactions", "submit", "Run signed requests", func(ctx context.Context, c *call, in *struct {
		Until   string `query:"until" enum:"ordered,sealed,final" default:"sealed" doc:"when to respond. sealed: once the block is on disk, or final if the branch has validators; ordered: earlier, with a promise that a server crash cancels; final: as sealed, but refuse calls on branches without finality"`
		RawBody []byte `contentType:"text/plain" doc:"signed requests, one per line"`
	}) ([]Receipt, error) {
		list, err := request.Decode(in.RawBody)
		if err != nil {
			return nil, err
		}
		switch in.Until {
		case "ordered":
			return c.order(ctx, list)
		case "final":
			if err := c.finalize(list); err != nil {
				return nil, err
			}
		}
		return c.submit(ctx, list, nil)
	})
	addRoute(api, "POST", "/prepare", "prepare", "Prepare a call for the client to sign", func(ctx context.Context, c *call, in *struct {
		Body struct {
			CallRequest
			Key []byte `json:"key" doc:"ed25519 public key of the signer (32 bytes, base64)"`
		} `nameHint:"UnsignedCall"`
	}) (out Prepared, err error) {
		call, err := c.call(in.Body.CallRequest)
		if err != nil {
			return out, err
		}
		return c.prepare(ctx, in.Body.Key, call, "")
	})
	addRoute(api, "POST", "/prepare/merge", "prepare-merge", "Prepare a merge request for the client to sign", func(ctx context.Context, c *call, in *struct {
		Body struct {
			Source   string        `json:"source" minLength:"1" doc:"revision" example:"eu"`
			Into     string        `json:"into,omitempty" doc:"target branch (default: main)"`
			Kind     string        `json:"kind,omitempty" enum:"automatic,consistent" doc:"automatic replays transactions; consistent is a three-way merge by cell (default: the branch's merge policy)"`
			Disclose bool          `json:"disclose,omitempty" doc:"merge even if this reveals the source branch or hidden data to accounts that cannot read it"`
			Unused   bool          `json:"careful,omitempty" doc:"has no effect, because every merge treats an edit that would be lost as a conflict"`
			Choices  []MergeChoice `json:"choices,omitempty" doc:"resolutions for all conflicts"`
			Message  string        `json:"message,omitempty" doc:"text that explains the merge; with it, the merge is never a fast-forward"`
			Key      []byte        `json:"key" doc:"ed25519 public key of the signer (32 bytes, base64)"`
		} `nameHint:"UnsignedMerge"`
	}) (out Prepared, err error) {
		w := in.Body
		what := repo.Merge{Source: w.Source, Choices: []request.Choice{}}
		what.MergeOptions = repo.MergeOptions{Into: w.Into, Automatic: w.Kind == "automatic", Consistent: w.Kind == "consistent", Disclose: w.Disclose, NoFF: w.Message != ""}
		for _, x := range w.Choices {
			choice, err := mergechoice.Parse(c.view.Ledger(), w.Into, x.Path, x.Take, x.Value)
			if err != nil {
				return out, err
			}
			what.Choices = append(what.Choices, choice)
		}
		return c.prepare(ctx, in.Body.Key, what, w.Message)
	})
	addRoute(api, "POST", "/prepare/approval", "prepare-approval", "Prepare a merge approval for the client to sign", func(ctx context.Context, c *call, in *struct {
		Body struct {
			Source string `json:"source" doc:"revision" example:"eu"`
			Into   string `json:"into,omitempty" doc:"target branch (default: main)"`
			Key    []byte `json:"key" doc:"ed25519 public key of the signer (32 bytes, base64)"`

			Target  string `json:"target,omitempty" pattern:"^[0-9a-f]{64}$" doc:"head of the target branch that was reviewed (default: its present head)"`
			Request string `json:"request,omitempty" pattern:"^[0-9a-f]{64}$" dependentRequired:"target" doc:"id of the merge request that was reviewed"`
			Effect  string `json:"effect,omitempty" pattern:"^[0-9a-f]{64}$" dependentRequired:"target" doc:"effect of the reviewed preview, if it has proposals"`
		} `nameHint:"UnsignedApproval"`
	}) (out Prepared, err error) {
		what := repo.ApprovePreview{Approve: repo.Approve{Source: in.Body.Source, Into: in.Body.Into}}
		if in.Body.Target != "" {
			what.Target, err = objectstore.ParseHash(in.Body.Target)
		}
		if in.Body.Request != "" && err == nil {
			what.Request, err = objectstore.ParseHash(in.Body.Request)
		}
		if in.Body.Effect != "" && err == nil {
			what.Effect, err = objectstore.ParseHash(in.Body.Effect)
		}
		if err != nil {
			return out, err
		}
		return c.prepare(ctx, in.Body.Key, what, "")
	})
	addRoute(api, "POST", "/prepared", "submit-prepared", "Submit a prepared request with its signature", func(ctx context.Context, c *call, in *struct {
		Body struct {
			Prepared
			Signature []byte `json:"signature" doc:"ed25519 signature of the message (base64)"`
		} `nameHint:"Signed"`
	}) (out Receipt, err error) {
		list, err := request.Decode([]byte(in.Body.Request))
		if err != nil || len(list) != 1 {
			return out, errors.Join(err, fault.New(fault.InvalidRequest, "Send the request as prepare gave it.", "this is not one request"))
		}
		st, err := request.Look(c.view.Ledger(), list[0])
		if err != nil {
			return out, err
		}
		list[0].Signatures = append(list[0].Signatures, dd.Signature{Account: st.Account, Scheme: sign.SchemeEd25519, Key: in.Body.Key, Bytes: in.Body.Signature})
		answers, err := c.submit(ctx, list, nil)
		if err != nil {
			return out, err
		}
		return answers[0], nil
	})
	addRawRoute(api, "POST", "/calls", "call", "Call an action, and let the server sign the call", jsonOf[Receipt](api), func(ctx context.Context, c *call, in *struct {
		Key  string `header:"Idempotency-Key" doc:"alternative to idempotency_key in the body"`
		Body CallRequest
	}) (func(huma.Context), error) {
		in.Body.Key = cmp.Or(in.Body.Key, in.Key)
		receipt, err := c.callAction(ctx, in.Body)
		return func(to huma.Context) { c.writeReceipt(to, receipt) }, err
	})
	api.OpenAPI().Paths["/calls"].Post.Responses["422"] = &huma.Response{Description: "The call was refused", Content: jsonOf[RefusedCall](api)}
}

// callAction runs a call that the server signs for a token.
func (c *call) callAction(ctx context.Context, w CallRequest) (Receipt, error) {
	if c.client.Signer == nil {
		return c.callReadOnly(ctx, w)
	}
	if err := c.client.May(w.Contract, w.Action); err != nil {
		return Receipt{}, err
	}
	call, err := c.call(w)
	if err != nil {
		return Receipt{}, err
	}
	a, err := c.Call(ctx, call)
	if err != nil {
		return Receipt{}, err
	}
	return c.answerOf(ctx, a), nil
}

// writeReceipt answers a single call. A refusal has the status 422, so that a tool notices it without reading the body.
func (c *call) writeReceipt(to huma.Context, r Receipt) {
	if r.Status == "ok" || r.Status == "waiting" {
		c.writeRecord(to, r)
		return
	}
	to.SetHeader("Content-Type", "application/json") // no header can follow the status
	to.SetHeader("Cache-Control", "no-store")
	to.SetStatus(http.StatusUnprocessableEntity)
	c.writeRecord(to, RefusedCall{Receipt: r, What: r.Reason, Next: r.Next})
}

// callReadOnly answers a client that has logged in with its own key. The server cannot sign for it, so it can only read.
func (c *call) callReadOnly(ctx context.Context, w CallRequest) (out Receipt, err error) {
	contract, err := c.contract(w.Branch, w.Contract)
	if err != nil {
		return out, err
	}
	if action := contract.Action(w.Action); action == nil || !action.ReadOnly {
		return out, needsToken()
	}
	call, err := c.call(w)
	if err != nil {
		return out, err
	}
	receipt, err := c.gateway.Read(ctx, c.Session, c.sender, call)
	if err != nil && receipt.Status != sqlcontract.StatusFailed {
		return out, err
	}
	return Receipt{Result: jsonview.ResultOf(repo.Result{Receipt: receipt})}, nil
}

// prepare makes an unsigned request for the holder of a key to sign.
func (c *call) prepare(ctx context.Context, key []byte, what repo.RequestBody, message string) (out Prepared, err error) {
	l := c.view.Ledger()
	if _, err := keys.PublicKey(keys.Public(key)); err != nil {
		return out, err
	}
	account, err := l.AccountFor(keys.Public(key))
	if err != nil {
		return out, err
	}
	st, err := c.view.WithMessage(message).Ask(ctx, nil, what, account)
	if err != nil {
		return out, err
	}
	out = Prepared{Transaction: jsonview.ID(st.ID), Text: st.Text(l.Called), Key: key, Message: sign.Message(sign.Purpose(st.Purpose()), l.ID(), st.ID)}
	out.Request, err = st.Request.Encode()
	return out, err
}

func (c *call) call(w CallRequest) (repo.Call, error) {
	known, err := c.Definitions(w.Branch)
	if err != nil {
		return repo.Call{}, err
	}
	return w.Read(known)
}

// contract returns a contract of a branch on which the client reads or calls.
func (c *call) contract(branch, name string) (*sqlcontract.Contract, error) {
	known, err := c.Definitions(branch)
	if err != nil {
		return nil, err
	}
	contract, _, err := known.Contract(branch, name)
	return contract, err
}

// Read reads the arguments by the types of the action.
func (w CallRequest) Read(l gateway.Definitions) (repo.Call, error) {
	out := repo.Call{Contract: w.Contract, Action: w.Action, Branch: w.Branch, IdempotencyKey: w.Key, GasLimit: w.Gas, Message: w.Message}
	if len(w.Args) > 0 {
		if err := jsonview.Check(w.Args); err != nil {
			return out, fault.New(fault.ArgumentMismatch, "Arguments are a JSON object, for example {\"sku\": \"tea\"}.", "the arguments cannot be read: %w", err)
		}
	}
	contract, err := l.ActiveContract(w.Branch, w.Contract)
	if err != nil {
		return out, err
	}
	action := contract.Action(w.Action)
	if action == nil {
		return out, fault.New(fault.NotDeployed, "", "contract %s has no action %s", w.Contract, w.Action)
	}
	out.Args, err = action.JSONArgs(w.Args)
	return out, err
}

// submit runs requests. A client without a session acts as the account that signed them. promised may be nil.
func (c *call) submit(ctx context.Context, list []request.Request, promised func(repo.Ordered)) ([]Receipt, error) {
	answers, err := c.Submit(ctx, list, promised)
	if c.Hidden {
		c.hidden.revealed = !fault.Is(err, fault.PermissionDenied)
	}
	if err != nil {
		return nil, err
	}
	return slicesx.Map(answers, func(a repo.Answer) Receipt { return c.answerOf(ctx, a) }), nil
}

// finalize refuses requests for a branch where no block is ever final.
func (c *call) finalize(list []request.Request) error {
	for _, q := range list {
		l := c.view.Ledger()
		if only, err := c.OnlyCallsWith(q); err != nil {
			return err
		} else if only {
			l = c.Repository.Ledger() // it tells only whether the branch has validators
		}
		st, err := request.Look(l, q)
		if err != nil || q.Kind == request.Change {
			continue // submit says what is wrong
		}
		if err := validatorset.CheckCanFinalize(l, st.Branch); err != nil {
			return err
		}
	}
	return nil
}

// order is submit, but returns when there is a promise for each transaction. A request that gets none,
// because it ran before or is refused, gets its usual answer.
func (c *call) order(ctx context.Context, list []request.Request) ([]Receipt, error) {
	type answered struct {
		list []Receipt
		err  error
	}
	early, all := make(chan repo.Ordered, len(list)), make(chan answered, 1)
	promise := func(o repo.Ordered) {
		select {
		case early <- o:
		default: // a promise for a second block, after the first block could not be stored
		}
	}
	go func() {
		list, err := c.submit(ctx, list, promise)
		all <- answered{list, err}
	}()
	promised := map[string]Receipt{}
	note := func(o repo.Ordered) {
		r := c.answerOf(ctx, o.Answer)
		r.Promise, r.Stage = proof.PromiseText(o.Promise), "promised"
		promised[r.Transaction] = r
	}
	for len(promised) < len(list) {
		select {
		case o := <-early:
			note(o)
		case a := <-all: // the block was stored at the same time; the promises are ready too
			for len(early) > 0 {
				note(<-early)
			}
			for i, r := range a.list {
				a.list[i].Promise = promised[r.Transaction].Promise
			}
			return a.list, a.err
		}
	}
	return slicesx.Map(list, func(q request.Request) Receipt { return promised[jsonview.ID(q.ID())] }), nil
}

// expectedArguments lists the parameters of the called action, or returns "" if the client may not read them.
func (c *call) expectedArguments(a repo.Answer) string {
	if c.Check(gateway.Callers) != nil {
		return ""
	}
	k, err := c.contract(a.Branch, a.Call.Contract)
	if err != nil {
		return ""
	}
	action := k.Action(a.Call.Action)
	if action == nil {
		return ""
	}
	params := slicesx.Map(action.Params, func(p sqlcontract.Param) string { return p.Name + " " + p.Type })
	return fmt.Sprintf("Check the names and types: %s.%s(%s)", k.Name, action.Name, strings.Join(params, ", "))
}

func (c *call) answerOf(ctx context.Context, a repo.Answer) Receipt {
	out := Receipt{Result: jsonview.ResultOf(a.Result), Waiting: a.Waiting}
	out.Transaction = jsonview.ID(a.Summary.Transaction)
	switch {
	case a.Err != nil:
		p := c.problem(a.Err)
		out.Status, out.Code, out.Reason, out.Next = "not admitted", p.Code, p.What, p.Next
	case a.Receipt.Code == fault.CallerNotAllowed && a.Call != nil:
		out.Next = c.MissingRole(a)
	case a.Receipt.Code == fault.ArgumentMismatch && a.Call != nil:
		out.Next = c.expectedArguments(a)
	case a.Receipt.Status == sqlcontract.StatusExcluded:
		out.Next = fault.Of(a.ReceiptError()).Next
	case a.Waiting:
		out.Status = "waiting"
	case a.Receipt.Status == 0: // of a merge, an approval or a change of the directory
		out.Status = "ok"
	case a.Receipt.Status == sqlcontract.StatusOK && a.Call != nil:
		call := *a.Call
		call.Branch = a.Branch
		out.Warning = election.Warning(ctx, c.Repository, a.Summary.Account, call)
	}
	return out
}
