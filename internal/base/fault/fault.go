// Package fault defines errors for people: what happened, why, and what to do next, with a stable code.
//
// Call New where the reason and the next step are known. Packages above only wrap the error (fmt.Errorf with %w), and Of
// finds it again. Call Advised if an entrance words the next step in its own way, so that it need not search the text.
// codes.go names the codes, and status.go maps them to exit statuses, HTTP statuses and SQLSTATEs.
//
// A failure of this machine, such as a full disk, is never a verdict on a ledger or a request. Mark it with MarkOS or Mark
// where it happens.
package fault

import (
	"errors"
	"fmt"
)

// Error is an error for people. The field What says in one sentence what happened and
// why. The field Next says what to do, as a sentence or command, or is empty.
type Error struct {
	ID   string // "AG0301"
	What string
	Next string
	Err  error // the cause; What includes its text if that helps

	advice *Advice // the kind and arguments of Next, if it has any
}

// New makes an error from a code, what to do next (may be empty), and what happened. what
// is a format; %w keeps a cause reachable. If an argument is a local failure, the
// error takes the code and the next step of that failure. If an argument is an error of
// Unknown or Format0, New returns that error, so that no caller calls such data invalid.
func New(id, next, what string, args ...any) *Error {
	e := fmt.Errorf(what, args...)
	if t := findLocalError(e); t != nil {
		id, next = t.id, t.next
	} else if Is(e, NewerFormat) || Is(e, EarlierFormat) {
		return Of(e)
	}

	made := &Error{ID: id, What: e.Error(), Next: next, Err: e}
	if cause := Of(e); cause != nil && cause.Next == next {
		made.advice = cause.advice
	}
	return made
}

// Unknown returns the error for a number that the formats keep for later versions, such as ("signature scheme", 3).
// Anybody can claim such a version, so the data is refused like invalid data. But the error accuses nobody.
func Unknown(what string, number any) error {
	return New(NewerFormat, "Upgrade the program that gave this error. If it is the newest version already, do not trust the data.",
		"this data was made by a newer version of aergo, and was rejected: %s %v is unknown here", what, number)
}

// Format0 returns the error for data of format 0, such as "the ledger in shop".
func Format0(what string) error {
	return New(EarlierFormat, "To convert a ledger: aergo migrate OLD NEW. Other files need the version that wrote them, commit 3b70cc67: see docs/how-to/upgrade.md. Nothing was changed.",
		"%s is in format 0, an earlier format that this version cannot read", what)
}

func (e *Error) Error() string { return e.What }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Code returns the stable code. Programs outside this module call it through interface{
// Code() string }.
func (e *Error) Code() string { return e.ID }

// Class returns the class of the code. A nil error has none.
func (e *Error) Class() Class {
	if e == nil {
		return ""
	}
	return ClassOf(e.ID)
}

// Is makes [errors.Is] match the error with its [Class] and its [Code].
func (e *Error) Is(target error) bool {
	if kind, isKind := target.(adviceOfKind); isKind {
		return e.Advice().Kind == AdviceKind(kind)
	}
	return matches(e.ID, target)
}

// Hint returns what to do next.
func (e *Error) Hint() string { return e.Next }

// Of returns the fault in err's chain, or nil. It also returns nil if there was a local failure: then the fault may be wrong.
func Of(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok && findLocalError(err) == nil {
		return e
	}
	return nil
}

// Public is Of for a server that answers a client. An error of the server's machine (AG09…) names its folders and its store, so
// only the log gets it. The client learns only that it writes to the wrong server, or exceeds the memory budget.
func Public(err error) *Error {
	switch f := Of(err); {
	case IsOverBudget(err):
		return Shown(findLocalError(err))
	case Is(err, Fenced):
		return New(f.ID, "Write to the server that writes the ledger.", "this server only reads: another machine writes the ledger. Nothing was written")
	case Local(err):
		return nil
	default:
		return f
	}
}

// Local reports whether err is a fault of this machine (AG09…). Like a local failure, it is no verdict on a request or a block.
func Local(err error) bool {
	return Of(err).Class() == ClassLocal
}

// IsOverBudget reports whether a server has refused work for its memory budget. That is a local failure.
func IsOverBudget(err error) bool {
	t := findLocalError(err)
	return t != nil && t.id == OverMemoryBudget
}

// Is reports whether err carries the given code.
func Is(err error, id string) bool {
	e := Of(err)
	return e != nil && e.ID == id
}
