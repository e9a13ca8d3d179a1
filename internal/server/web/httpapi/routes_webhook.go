package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/hook/hookchain"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// webhookRoutes adds the operation for messages from programs that know nothing of the ledger, such as webhooks.
func webhookRoutes(api huma.API) {
	addRoute(api, "POST", "/in/{action}", "receive", "Pass a JSON body to an action, and let the server sign the call", func(ctx context.Context, c *call, in *struct {
		Action string `path:"action" doc:"CONTRACT.ACTION; the action must take one TEXT or JSON argument" example:"shop.receive"`
		Branch string `query:"branch" doc:"branch name (default: main)"`
		ID     string `header:"Webhook-Id" doc:"message id; a message with the same id is applied only once"`
		Key    string `header:"Idempotency-Key" doc:"alternative header for the message id"`
		At     string `header:"Webhook-Timestamp" doc:"time at which a signed message was sent, in Unix seconds"`
		Signed string `header:"Webhook-Signature" doc:"Standard Webhooks signatures, if the token requires them"`
		Chain  string `header:"Aergo-Hook-Chain" doc:"the hooks that led to a message from another ledger; it becomes the message of the call"`
		Body   json.RawMessage
		// RawBody keeps the exact bytes, because the sender's signature covers them.
		RawBody []byte
	}) (out Receipt, err error) { // share admits only tokens here
		contract, name, _ := strings.Cut(in.Action, ".")
		if err := c.client.May(contract, name); err != nil {
			return out, err
		}
		if c.client.Signed != nil {
			if err := c.client.Signed(http.Header{"Webhook-Id": {in.ID}, "Webhook-Timestamp": {in.At}, "Webhook-Signature": {in.Signed}}, in.RawBody); err != nil {
				return out, err
			}
		}
		if hookchain.Parse(in.Chain).String() != in.Chain {
			return out, fault.New(fault.InvalidArgument, "Pass the header on as a ledger has sent it, or leave it out.", "the header %s is not a chain of hooks", hookchain.Header)
		}
		text, err := c.textOf(in.Branch, contract, name)
		if err != nil {
			return out, err
		}
		a, err := c.Call(ctx, repo.Call{Contract: contract, Action: name, Branch: in.Branch, IdempotencyKey: cmp.Or(in.ID, in.Key), Message: in.Chain, Args: map[string]any{text: string(in.Body)}})
		if err != nil {
			return out, err
		}
		if out = c.answerOf(ctx, a); out.Status == "not admitted" { // the sender must know that it has to retry
			return out, &problem{status: http.StatusForbidden, Code: out.Code, What: out.Reason, Next: out.Next}
		}
		return out, nil
	})
	delete(api.OpenAPI().Paths["/in/{action}"].Post.RequestBody.Content, "application/octet-stream") // RawBody has added it
}

// textOf returns the name of the only argument that an action needs.
func (c *call) textOf(branch, contract, name string) (text string, err error) {
	k, err := c.contract(branch, contract)
	if err != nil {
		return "", err
	}
	action, needed := k.Action(name), 0
	if action == nil {
		return "", fault.New(fault.NotDeployed, "", "contract %s has no action %s", contract, name)
	}
	for _, p := range action.Params {
		if !p.HasDefault {
			needed++
			if kind := sqlvalue.Of(p.Type).Kind; kind == sqlvalue.Text && p.Type != sqlcontract.FileType || kind == sqlvalue.JSON || kind == sqlvalue.JSONB {
				text = p.Name
			}
		}
	}
	if needed != 1 || text == "" {
		return "", fault.New(fault.ArgumentMismatch, "CREATE ACTION receive(:message TEXT) …, which reads the JSON with json_extract", "%s.%s cannot take a message, because the action must have exactly one argument, of the type TEXT", contract, name)
	}
	return text, nil
}
