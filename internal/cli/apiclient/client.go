// Package apiclient calls and queries a ledger through the HTTP API of its server. It is for accounts that have no clone: callers,
// strangers, and those that read rules restrict.
//
// The client encodes and signs each call itself, so a server cannot make it sign anything else. It verifies proofs, but no other results.
package apiclient

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/web/httpapi"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// maxResponse bounds the memory that a server can make the client use, in bytes.
const maxResponse = 256 << 20

// timeout is how long one request may take.
const timeout = 10 * time.Minute

const mainBranch = "main"

// Client is one account's connection to one ledger. Close it.
type Client struct {
	conn   *sync.Client
	base   string // URL of the API
	status httpapi.Summary
}

// Connect opens the ledger at an address that aergo serve has printed. A nil key can only query a public ledger.
func Connect(ctx context.Context, address sync.Address, key crypto.Signer) (*Client, error) {
	base, err := url.Parse(address.URL)
	if err != nil {
		return nil, err
	}
	base.Path = "/api/v1" + base.Path
	c := &Client{conn: &sync.Client{Address: address, Key: key}, base: base.String()}
	err = c.do(ctx, http.MethodGet, "/status", nil, &c.status)
	if err == nil && !address.Ledger.IsZero() && c.status.Ledger != address.Ledger.String() {
		err = fault.New(fault.VerificationFailed, "Ask the person who runs the server for its address.", "the server has another ledger at this address, %.64q", c.status.Ledger)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Account returns the account for which the client's key signs. For a key that was added to an account, only the server knows it.
func (c *Client) Account() objectstore.Account { return objectstore.Account(c.status.Account) }

// Close closes the connection.
func (c *Client) Close() { c.conn.Close() }

// do sends a request, and decodes the response into out. A *[]byte gets the body as it is.
func (c *Client) do(ctx context.Context, method, path string, body []byte, out any) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, c.base+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	response, err := c.conn.Do(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	decoder := json.NewDecoder(io.LimitReader(response.Body, maxResponse))
	decoder.UseNumber()
	if response.StatusCode != http.StatusOK {
		var problem struct {
			Receipt
			What string
		}
		_ = decoder.Decode(&problem) // a proxy may answer anything
		if receipt, wantsOne := out.(*Receipt); wantsOne && problem.Status != "" {
			*receipt = problem.Receipt
			return nil
		}
		return refusal(problem.Code, cmp.Or(problem.What, "the server has answered "+response.Status), problem.Next)
	}
	if raw, ok := out.(*[]byte); ok {
		*raw, err = io.ReadAll(http.MaxBytesReader(nil, response.Body, maxResponse))
	} else {
		err = decoder.Decode(out)
	}
	if err != nil {
		return fault.New(fault.Unreachable, "Try again.", "the response of %s is incomplete, malformed or larger than %d MB: %w", c.base, maxResponse>>20, err)
	}
	return nil
}

// refusal returns the error that a server has reported.
func refusal(code, what, next string) error {
	if !errorCode().MatchString(code) {
		code = fault.Unreachable
	}
	return fault.New(code, human.CleanLines(next), "%s", human.CleanLines(what))
}

var errorCode = lazyregexp.New(`^AG\d{4}$`)
