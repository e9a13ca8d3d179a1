package token

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lockmode"
	"github.com/aergo-git/aergo-git/internal/server/hook/stdwebhook"
)

// CheckSettings fails if a token has a setting that is not valid. A token without a secret always passes, because it is made in several
// steps, and because it must be possible to revoke any token.
func (t Token) CheckSettings() error {
	if t.Hash == nil {
		return nil
	}

	if t.Locking != "" {
		if err := lockmode.Check(t.Locking); err != nil {
			return err
		}
	}
	if err := checkSender(t.Sender, t.Endpoint); err != nil {
		return err
	}
	return t.CheckCalls()
}

// HasOtherSemantics reports whether a token was stored for statements with SQLite's meaning.
func (t Token) HasOtherSemantics() bool { return t.Semantics != "" && t.Semantics != "postgresql" }

// CheckSemantics fails for such a token. The PostgreSQL port would give its statements other results, so a person must agree first.
func (t Token) CheckSemantics() error {
	if !t.HasOtherSemantics() {
		return nil
	}
	next := "Check that the client's statements fit PostgreSQL, where LIKE respects case, NULL sorts last and 1/0 is an error. Then run: aergo token edit " + t.Name
	return fault.New(fault.InvalidArgument, next, "token %s was made for SQLite's semantics, and this port has only PostgreSQL's", t.Name)
}

// checkSender fails unless signatures can be verified with a key and an endpoint, or both are empty.
func checkSender(key, endpoint string) error {
	if key == "" && endpoint == "" {
		return nil
	}
	if _, err := stdwebhook.NewVerifier(key, endpoint); err != nil {
		return fault.New(fault.InvalidArgument, "The settings of the service show its key. It begins with whsec_ or whpk_.", "%w", err)
	}
	return nil
}

// CheckCalls fails if a token that must not read has nothing to call, or could write with SQL.
func (t Token) CheckCalls() error {
	usesSQL := t.Schema != "" || slices.ContainsFunc(t.Calls, WritesRows)
	if t.NoRead && (len(t.Calls) == 0 || usesSQL) {
		return fault.New(fault.InvalidArgument, "Name each action with --call CONTRACT.ACTION.", "a token with --no-read needs actions to call, and cannot write tables with SQL")
	}
	return nil
}

// WritesRows reports whether an entry of Token.Calls stands for INSERT, UPDATE and DELETE in one contract.
func WritesRows(call string) bool { return strings.HasSuffix(call, ".*") }

// CheckLimits fails if the token is too large, or one of too many.
func (t Token) CheckLimits(tokens int) error {
	if tokens > maxTokens || len(t.Calls) > maxCalls {
		return fault.New(fault.InvalidArgument, "Revoke the tokens that nobody uses: aergo token", "a ledger has at most %d tokens, and a token at most %d actions", maxTokens, maxCalls)
	}
	return nil
}
