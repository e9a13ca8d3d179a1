package httpapi

import (
	"context"
	"crypto"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// ProofVersion is the parameter that chooses between a short and a full proof.
type ProofVersion struct {
	Full bool `query:"full" doc:"include the whole directory, as every proof of engine 1 does"`
}

func (v ProofVersion) of(r *repo.Repository) *repo.Repository {
	if v.Full {
		return r.FullProofs()
	}
	return r
}

// proofRoutes adds the routes that return proof files.
func proofRoutes(api huma.API) {
	binary := content{"application/octet-stream": {Schema: &huma.Schema{Type: "string", Format: "binary"}}}
	addRawRoute(api, "GET", "/proofs/rows/{table}", "prove-row", "Prove that a row exists, or that it does not", binary, func(ctx context.Context, c *call, in *struct {
		Revision
		ProofVersion
		Table string   `path:"table" example:"shop.item"`
		Key   []string `query:"key,explode" required:"true" doc:"primary key value; repeat the parameter for each key column" example:"tea"`
		Link  bool     `query:"link" doc:"include all that a linked ledger needs, at any size, and the contract's source"`
	}) (func(huma.Context), error) {
		contract, table, key, err := rowKey(c.view.Ledger(), in.At, in.Table, in.Key)
		if err != nil {
			return nil, err
		}
		view := in.of(c.view)
		if in.Link {
			view = view.LinkProofs()
		}
		return c.prove("row.proof", func(by crypto.Signer) ([]byte, error) {
			return view.ProveRow(ctx, by, in.At, contract, table, key)
		})
	})
	addRawRoute(api, "GET", "/proofs/transactions/{id}", "prove-transaction", "Prove a transaction and its receipt", binary, func(ctx context.Context, c *call, in *struct {
		ProofVersion
		ID string `path:"id" doc:"transaction id, or a prefix of it"`
	}) (func(huma.Context), error) {
		return c.prove("transaction.proof", func(by crypto.Signer) ([]byte, error) { return in.of(c.view).ProveTransaction(ctx, by, in.ID) })
	})
	addRawRoute(api, "GET", "/proofs/consistency", "prove-consistency", "Prove that the head of a branch extends an earlier block", binary, func(ctx context.Context, c *call, in *struct {
		From   string `query:"from" required:"true" doc:"the earlier block: its id, or another revision"`
		Branch string `query:"branch" default:"main"`
	}) (func(huma.Context), error) {
		return c.prove("consistency.proof", func(by crypto.Signer) ([]byte, error) { return c.view.ProveConsistency(ctx, by, in.Branch, in.From) })
	})
	addRoute(api, "POST", "/proofs/check", "check-proof", "Check a proof", func(_ context.Context, c *call, in *struct {
		RawBody []byte `contentType:"application/octet-stream" doc:"contents of the proof file"`
	}) (jsonview.Proof, error) {
		p, err := gateway.CheckProofHere(c.view.Ledger(), in.RawBody)
		return jsonview.ProofOf(p.Report), err
	})
}

func (c *call) prove(name string, with func(by crypto.Signer) ([]byte, error)) (func(huma.Context), error) {
	data, err := c.Prove(with)
	return sendFile(name, data), err
}

// rowKey reads the key of a row by the types of its columns.
func rowKey(l *ledger.Ledger, at, name string, text []string) (contract, table string, key []any, err error) {
	contract, table, _ = strings.Cut(name, ".")
	is, _, err := l.Contract(at, contract)
	if err != nil {
		return "", "", nil, err
	}
	t := is.Table(table)
	if t == nil {
		return "", "", nil, ledger.NoTable(is, table)
	}
	key, err = t.ParseKey(text, true)
	return contract, table, key, err
}
