package gateway

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// An Audience says for which clients an operation is safe. Each includes those before it. The zero value is the narrowest, so a new
// operation is closed to the others until somebody has checked what it reveals.
type Audience int

const (
	// Unrestricted are the readers from whom no read rule hides anything.
	Unrestricted Audience = iota
	// Readers adds restricted accounts. Their operations read rows and transactions only through [Session.View].
	Readers
	// Callers adds the accounts that may call actions, but read nothing. Their operations also use [Session.Caller].
	Callers
)

// errCallsOnly is the refusal of a read by an account that can only call.
func errCallsOnly() error {
	return fault.New(fault.Restricted, "Call an action that returns what you need, or ask an admin for the role reader.",
		"your account may call actions, but not read the ledger")
}

// Admit fails unless the client belongs to an audience. what completes the sentence "you cannot …".
func (s *Session) Admit(audience Audience, what string) error {
	switch {
	case s.Hidden:
		return sync.Denied()
	case audience == Callers:
		return nil
	case s.CallsOnly:
		return errCallsOnly()
	case audience == Readers:
		return nil
	}
	return s.View.Ledger().CheckUnrestricted(what)
}

// Check fails unless the client may have a session of a protocol for an audience. Where callers can do nothing, they are treated like
// accounts without a role, so a browser gets the page on which to log in.
func (s *Session) Check(audience Audience) error {
	switch {
	case s.Hidden, s.CallsOnly && audience != Callers:
		return sync.Denied()
	case s.Client.Signed != nil:
		return fault.New(fault.PermissionDenied, "Use another token.", "this token is only for signed messages to /in, the endpoint for incoming webhooks")
	}
	return s.Admit(audience, "use this service")
}

// RulesAt returns the block whose read rules restrict the client, which is the head of main, or zero if none does. Whatever is cached for
// a client needs it in its key, because the same query at the same old block can have another result after each new block.
func (s *Session) RulesAt() (objectstore.Hash, error) {
	access, err := s.View.Ledger().Access()
	if access == nil || err != nil {
		return objectstore.Hash{}, err
	}
	return s.Repository.Ledger().Resolve(mainBranch)
}
