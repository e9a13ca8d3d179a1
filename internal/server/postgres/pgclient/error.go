package pgclient

import (
	"errors"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// Error is an error with the fields of PostgreSQL's ErrorResponse.
type Error struct {
	State, What, Hint, Detail, Where  string
	Schema, Table, Column, Constraint string

	Cause error // the ledger's error that it rewords; may be nil
}

func (e *Error) Unwrap() error { return e.Cause }

// AddDetail adds a line to the detail.
func (e *Error) AddDetail(line string) {
	if e.Detail != "" {
		e.Detail += "\n"
	}
	e.Detail += line
}

func (e *Error) Error() string { return e.What }

// NewError returns an [Error]. hint may be empty.
func NewError(state, what, hint string) error { return &Error{State: state, What: what, Hint: hint} }

// restrictViolation is the text of a receipt for ON DELETE RESTRICT or ON UPDATE RESTRICT, which SQLite reports as the error of a trigger.
const restrictViolation = "FOREIGN KEY constraint failed"

// Public returns what a client may learn about an error, or nil if it is the server's own.
func Public(err error) *Error {
	wrong, ofValue := errors.AsType[*sqlvalue.Error](err)
	if e, is := errors.AsType[*Error](err); is {
		return new(*e)
	} else if f := fault.Public(err); f != nil {
		e := &Error{State: fault.StatusOf(f.ID).SQLState, What: f.ID + " " + f.What, Hint: hintOf(f)}
		if f.ID == fault.RequireFailed && strings.HasSuffix(f.What, restrictViolation) {
			e.State, e.Hint = "23503", ""
		}
		if ofValue {
			e.State = wrong.SQLState()
		}
		return e
	} else if ofValue {
		return &Error{State: wrong.SQLState(), What: wrong.Error()}
	}
	return nil
}

// hintOf returns the advice of an error in a form that the user of an SQL client can follow.
func hintOf(f *fault.Error) string {
	cure := ""
	switch {
	case f.ID == fault.OutOfGas:
		cure = "Change fewer rows at a time, for example with a range of keys in WHERE. "
	case f.ID == fault.CallerNotAllowed && strings.Contains(f.What, "with SQL"):
		cure = "Call an action of the contract, or ask its owner for a role that the contract names in ROLE (…) MAY WRITE. "
	}
	return strings.TrimSpace(cure + fault.ForProtocol(f.Next, nil))
}
