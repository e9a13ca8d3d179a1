package apiclient

import (
	"context"
	"net/http"
	"net/url"

	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Proof fetches /proofs/KIND/NAME, and verifies it against the ledger's id. The report says what it proves.
func (c *Client) Proof(ctx context.Context, kind, name string, query url.Values) (data []byte, report proof.Report, err error) {
	id, err := objectstore.ParseHash(c.status.Ledger)
	if err != nil {
		return nil, report, err
	}
	if err := c.do(ctx, http.MethodGet, "/proofs/"+kind+"/"+url.PathEscape(name)+"?"+query.Encode(), nil, &data); err != nil {
		return nil, report, err
	}
	report, err = proof.Verify(data, &id)
	return data, report, err
}
