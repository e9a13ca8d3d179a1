package fault

import (
	"errors"
	"strconv"
	"strings"
)

// NoSuchLedger returns the error for a ledger that does not exist or that the client may not read. A server must not tell the two apart.
// Its code and its text belong to the protocols, because a client recognises it by them.
func NoSuchLedger() *Error {
	advice := Advise(AskForAccess, "Ask the owner of the ledger for the role reader.")
	return Advised(PermissionDenied, advice, "there is no such ledger on this host, or you may not read it")
}

// Received returns the error that another server has sent. The protocols carry no kind of advice, so it has one only if it is [NoSuchLedger].
func Received(id, next, what string) *Error {
	if denial := NoSuchLedger(); id == denial.ID && what == denial.What {
		return Advised(id, Advise(AskForAccess, "%s", next), "%s", what)
	}
	return New(id, next, "%s", what)
}

// IsNoSuchLedger reports whether [NoSuchLedger] is in the tree of err, also beneath an error that has added to its advice.
func IsNoSuchLedger(err error) bool {
	return errors.Is(err, adviceOfKind(AskForAccess))
}

// adviceOfKind is a target for [errors.Is] that matches an [Error] whose advice has the kind.
type adviceOfKind AdviceKind

func (adviceOfKind) Error() string { return "an error with a kind of advice" }

// RequestNumber stands in an advice for the number of a merge request. The producer that refuses a merge does not know that number,
// and its refusal may reach the client as text.
const RequestNumber = "NUMBER"

// WithRequestNumber returns err with a number in place of each [RequestNumber] of its advice.
func WithRequestNumber(err error, number int64) error {
	f := Of(err)
	if f == nil {
		return err
	}
	next := strings.ReplaceAll(f.Next, RequestNumber, strconv.FormatInt(number, 10))
	if next == f.Next {
		return err
	}
	return New(f.ID, next, "%w", err)
}
