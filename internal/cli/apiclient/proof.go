package apiclient

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Proof is a proof file that belongs to the ledger, and is about what the client has asked for.
type Proof struct {
	Data []byte
	proof.Report
}

// ProveTransaction fetches the proof of the transaction whose id begins with prefix. options are parameters of the route.
func (c *Client) ProveTransaction(ctx context.Context, prefix string, options url.Values) (Proof, error) {
	p, err := c.proof(ctx, "transactions/"+url.PathEscape(prefix), options)
	if err == nil && (p.Kind != "transaction" || !strings.HasPrefix(p.Transaction.String(), strings.ToLower(prefix))) {
		return Proof{}, p.unwanted()
	}
	return p, err
}

// ProveRow fetches the proof of a row of CONTRACT.TABLE, or of its absence. The empty revision is main. It adds to options.
func (c *Client) ProveRow(ctx context.Context, revision, table string, key []string, options url.Values) (Proof, error) {
	revision = cmp.Or(revision, mainBranch)
	options["at"], options["key"] = []string{revision}, key
	p, err := c.proof(ctx, "rows/"+url.PathEscape(table), options)
	if err != nil {
		return Proof{}, err
	}
	name, table, _ := strings.Cut(table, ".")
	if p.Contract != name || !c.isAt(p, revision) {
		return Proof{}, p.unwanted()
	}
	contract, err := c.contractAt(ctx, revision, name)
	if err != nil {
		return Proof{}, err
	}
	if t := contract.Table(table); t == nil || t.Name != p.Table || !sameKey(t, key, p.Key) {
		return Proof{}, p.unwanted()
	}
	return p, nil
}

func (c *Client) proof(ctx context.Context, path string, query url.Values) (p Proof, err error) {
	id, err := objectstore.ParseHash(c.status.Ledger)
	if err != nil {
		return p, err
	}
	if err := c.do(ctx, http.MethodGet, "/proofs/"+path+"?"+query.Encode(), nil, &p.Data); err != nil {
		return p, err
	}
	p.Report, err = proof.Judge(p.Data, proof.Options{Ledger: &id, Accept: proof.AllGaps()}) // its recipient decides about gaps
	return p, err
}

// isAt compares a proof with a branch or a whole block id. Only the server can resolve other revisions, so Subject names the block.
func (c *Client) isAt(p Proof, revision string) bool {
	if block, err := objectstore.ParseHash(revision); err == nil {
		return p.Block == block
	}
	if revision == mainBranch {
		return p.Branch == mainBranch
	}
	b, listed := c.branch(revision)
	return !listed || p.Branch == revision || p.Block.String() == b.Head // another branch may have the same block
}

// sameKey reports whether typed values mean a proven key, as 1.5 means 1.50.
func sameKey(t *sqlcontract.Table, typed []string, proven []any) bool {
	key, err := t.ParseKey(typed, true)
	if err != nil || len(key) != len(proven) {
		return false
	}
	for i := range key {
		cell, err := t.KeyCell(i, key[i])
		if err != nil || sqlvalue.Of(t.Columns[t.Key[i]].Type).Kind.Compare(cell, proven[i]) != 0 {
			return false
		}
	}
	return true
}

func (p Proof) unwanted() error {
	return fault.New(fault.InvalidProof, "Tell the person who runs the server, or ask another server.",
		"the server has sent a proof of %s, which you did not ask for", human.Clean(p.Subject()))
}

// Subject names what the proof is about.
func (p Proof) Subject() string {
	row := fmt.Sprintf("row %s.%s %s at block %s of %s", p.Contract, p.Table, strings.Join(slicesx.Map(p.Key, human.Cell), " "), p.Block.Short(), p.Branch)
	switch p.Kind {
	case "transaction":
		return "transaction " + p.Transaction.Short()
	case "consistency":
		return "the history since " + p.Block.Short()
	case "absent":
		return "the absence of " + row
	}
	return row
}
