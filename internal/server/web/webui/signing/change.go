// Package signing runs changes on the server with a key that stays in a browser. So a page can use the same Go code as a command.
//
// The browser posts the input of a change twice:
//
//  1. The first response is a [Summary] and its digest. Nothing runs or is locked while the person reads it.
//  2. The second request repeats the digest, and is refused if the summary is different by now. Its response is a stream of JSON lines. Each
//     asks for a signature, which the browser posts to the same server, until the last one has the [Result] or an error.
//
// A session alone permits no change: the first signature confirms the summary, also if the ledger needs none. The browser cannot check the
// hashes that it signs, so it trusts the server as much as it trusts the server's scripts. The other side is static/js/sign.js.
package signing

import (
	"bytes"
	"context"
	"crypto"
	"crypto/sha256"
	"encoding/json"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
)

// A Planner checks the input of a change, and describes it. It must not write.
type Planner func(ctx context.Context, s *gateway.Session, input json.RawMessage) (Change, error)

// A Change is ready to be confirmed.
type Change struct {
	Summary
	// Run makes the change. key is the browser's, with which the session's Commit signs too.
	Run func(ctx context.Context, key crypto.Signer) (Result, error)
}

// Summary is what a person reads before signing.
type Summary struct {
	Title   string  `json:"title"`
	Fields  []Field `json:"fields,omitempty"`
	Warning string  `json:"warning,omitempty"`
}

// Field is a label and a value.
type Field [2]string

// Result describes a change that was made.
type Result struct {
	Text        string `json:"text"`
	Transaction string `json:"transaction,omitempty"`
	Branch      string `json:"branch,omitempty"`  // a new branch, to which the page switches
	Page        string `json:"page,omitempty"`    // a page of the ledger, to which the browser goes
	Warning     string `json:"warning,omitempty"` // a later step has failed, or waits
}

func (s Summary) digest() string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", s)))
}

// Typed returns a Planner that decodes its input, and refuses unknown fields.
func Typed[In any](plan func(context.Context, *gateway.Session, In) (Change, error)) Planner {
	return func(ctx context.Context, s *gateway.Session, input json.RawMessage) (Change, error) {
		var in In
		decoder := json.NewDecoder(bytes.NewReader(input))
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(&in); err != nil {
			return Change{}, unreadable(err)
		}
		return plan(ctx, s, in)
	}
}

func unreadable(err error) error {
	return fault.New(fault.InvalidArgument, "Load the page again.", "the form cannot be read: %v", err)
}
