package sqlcontract

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// failure says why a transaction failed; its receipt has the code and text. It is the same on every
// node. Any other error of the executor is an error of this machine and ends the session.
type failure struct {
	code, text string
	data       bool  // see ofData
	cause      error // see Receipt.Cause
}

// because sets the cause of a new failure.
func (f *failure) because(cause error) *failure {
	f.cause = cause
	return f
}

// errOverflow is the cause if SQLite's own arithmetic exceeds 64 bits.
var errOverflow = &sqlvalue.Error{Cause: sqlvalue.OutOfRange, What: "bigint out of range"}

func (f *failure) Error() string { return f.code + " " + f.text }

func fail(code, text string) *failure { return &failure{code: code, text: clip(text)} }

// hideValue removes the value from the failure of a type or an operator, if an action has entered a contract with read rules. The
// caller reads the failure, and the value may come from a hidden cell.
func (r *run) hideValue(action string, err error) {
	f, failed := errors.AsType[*failure](err)
	ruled := func(p place) bool { return len(p.contract.contract.ReadRules) > 0 }
	if !failed || action == "" || IsTyped(action) || !slices.ContainsFunc(r.touched, ruled) {
		return
	}
	if wrong, ok := errors.AsType[*sqlvalue.Error](f.cause); ok && wrong != errOverflow && wrong.Cause != sqlvalue.DivisionByZero {
		blank := *wrong
		blank.What = "a value does not fit its type; read rules keep it out of this message"
		*f = *valueFailure(&blank) // the meter may hold the same failure
	}
}

// ofData tells whether an expression has failed on the values that it got.
func (f *failure) ofData() bool {
	switch f.code {
	case fault.NumericOverflow, fault.InvalidJSON, fault.StatementFailed, fault.FunctionFailed:
		return true
	}
	return f.data
}

// failOnData is fail for an expression, with a code that constraints have, too.
func failOnData(code, text string) *failure {
	return &failure{code: code, text: clip(text), data: true}
}

// maxText bounds a text in a receipt, in bytes. Longer texts are cut.
const maxText = 1024

// clip cuts a text to maxText at the end of a character. An invalid text becomes empty.
func clip(s string) string {
	if !ir.ValidText(s) {
		return ""
	}
	if len(s) <= maxText {
		return s
	}
	n := maxText
	for !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n]
}

// failureOf turns an error of SQLite into a failure if every node would get the same error
// (sqlite.Code.Judges). SQLite's messages are fixed by the engine number; still the failure keeps
// only the name in the message.
func failureOf(err error) error {
	if fault.IsLocalFailure(err) {
		return fmt.Errorf("the working tree failed: %w", err)
	}
	if wrong, is := errors.AsType[*sqlvalue.Error](err); is {
		return valueFailure(wrong)
	}
	var f *failure
	switch { // errors of our own functions
	case errors.As(err, &f):
		return f
	case errors.Is(err, sqlfunc.ErrTooBig):
		return tooLong
	case errors.Is(err, sqlfunc.ErrReal):
		return fail(fault.NumericOverflow, "")
	case errors.Is(err, sqlfunc.ErrPattern), errors.Is(err, sqlfunc.ErrEscape):
		return fail(fault.StatementFailed, "")
	}
	var e *sqlite.Error
	if !errors.As(err, &e) || e.Err != nil {
		return err
	}
	switch e.Primary() {
	case sqlite.CodeConstraint:
		switch e.Code {
		case sqlite.CodeConstraintCheck:
			return fail(fault.CheckViolation, after(e.Message, ": "))
		case sqlite.CodeConstraintUnique, sqlite.CodeConstraintPrimaryKey:
			return fail(fault.UniqueViolation, after(e.Message, ": "))
		case sqlite.CodeConstraintNotNull:
			return fail(fault.NotNullViolation, after(e.Message, ": "))
		case sqlite.CodeConstraintForeignKey:
			return fail(fault.ForeignKeyViolation, "")
		case sqlite.CodeConstraintTrigger:
			return fail(fault.RequireFailed, e.Message)
		case sqlite.CodeConstraintDatatype:
			f := fail(fault.UnstorableValue, after(e.Message, " column "))
			if strings.HasPrefix(e.Message, "cannot store REAL value in INT") {
				f.cause = errOverflow
			}
			return f
		}
		return fail(fault.StatementFailed, "constraint")
	case sqlite.CodeMismatch:
		return fail(fault.UnstorableValue, "")
	case sqlite.CodeTooBig:
		return tooLong
	case sqlite.CodeError:
		switch {
		case e.Message == "integer overflow":
			return fail(fault.NumericOverflow, "").because(errOverflow)
		case strings.Contains(e.Message, "JSON"): // invalid JSON, or an invalid path
			return fail(fault.InvalidJSON, "")
		}
		return fail(fault.StatementFailed, "")
	case sqlite.CodeRange, sqlite.CodeAuth:
		return fail(fault.StatementFailed, "")
	}
	return fmt.Errorf("the working tree failed: %w", err)
}

func after(s, sep string) string {
	_, rest, _ := strings.Cut(s, sep)
	return rest
}
