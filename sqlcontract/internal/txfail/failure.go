// Package txfail says why a transaction has failed. [Of] tells the errors that every node gets from those of this machine. A [Failure]
// has the code and text for the receipt, which are hashed. [Explain] puts a receipt into words, which are not.
package txfail

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Failure says why a transaction failed; its receipt has the code and text. It is the same on every
// node. Any other error of the executor is an error of this machine and ends the session.
type Failure struct {
	Code, Text string
	data       bool  // see OfData
	Cause      error // see sqlcontract.Receipt.Cause
}

// New returns a failure with a code of package fault. It cuts a long text.
func New(code, text string) *Failure { return &Failure{Code: code, Text: clip(text)} }

// OnData is New for an expression, with a code that constraints have, too.
func OnData(code, text string) *Failure {
	return &Failure{Code: code, Text: clip(text), data: true}
}

func (f *Failure) Error() string { return f.Code + " " + f.Text }

// Because sets the cause of a new failure.
func (f *Failure) Because(cause error) *Failure {
	f.Cause = cause
	return f
}

// OfData tells whether an expression has failed on the values that it got.
func (f *Failure) OfData() bool {
	switch f.Code {
	case fault.NumericOverflow, fault.InvalidJSON, fault.StatementFailed, fault.FunctionFailed:
		return true
	}
	return f.data
}

// HideValue removes the value from the failure of a type or an operator.
func (f *Failure) HideValue() {
	if wrong, ok := errors.AsType[*sqlvalue.Error](f.Cause); ok && wrong != errOverflow && wrong.Cause != sqlvalue.DivisionByZero {
		blank := *wrong
		blank.What = "a value does not fit its type; read rules keep it out of this message"
		*f = *OfValue(&blank) // the meter may hold the same failure
	}
}

// TooLong is the failure of a value that is too long for the tier.
var TooLong = New(fault.TransactionLimit, "")

// Failures of engine 2 that name a limit. No table can have these names.
var (
	ValueTooLong   = New(fault.TransactionLimit, "long value")
	TooMuchMemory  = New(fault.TransactionLimit, "long values")
	BlockExhausted = New(fault.TransactionLimit, "block work")
)

// errOverflow is the cause if SQLite's own arithmetic exceeds 64 bits.
var errOverflow = &sqlvalue.Error{Cause: sqlvalue.OutOfRange, What: "bigint out of range"}

// A limitError is the cause of a statement's failure at a limit that its receipt does not name.
type limitError string

func (e limitError) Error() string { return string(e) }

// SQLState returns the code for program_limit_exceeded.
func (limitError) SQLState() string { return "54000" }

var (
	errTriggerDepth = limitError("cascades of foreign keys and triggers can be nested at most 16 levels deep; change the deepest rows first")
	errLongPattern  = limitError(fmt.Sprintf("a LIKE or GLOB pattern can have at most %d bytes", sqlfunc.MaxPattern))
)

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

// valueCodes are the codes in receipts for the causes of a refused value.
var valueCodes = map[sqlvalue.Cause]string{
	sqlvalue.InvalidText: fault.UnstorableValue, sqlvalue.TooLong: fault.UnstorableValue,
	sqlvalue.OutOfRange: fault.NumericOverflow, sqlvalue.DivisionByZero: fault.NumericOverflow,
}

// OfValue returns the failure for a value that a type or an operator refuses.
func OfValue(e *sqlvalue.Error) *Failure {
	return OnData(valueCodes[e.Cause], e.Error()).Because(e)
}

// Of turns an error of SQLite into a failure if every node would get the same error
// (sqlite.Code.Judges). SQLite's messages are fixed by the engine number; still the failure keeps
// only the name in the message.
func Of(err error) error {
	if fault.IsLocalFailure(err) {
		return fmt.Errorf("the working tree failed: %w", err)
	}
	if wrong, is := errors.AsType[*sqlvalue.Error](err); is {
		return OfValue(wrong)
	}
	var f *Failure
	switch { // errors of our own functions
	case errors.As(err, &f):
		return f
	case errors.Is(err, sqlfunc.ErrTooBig):
		return TooLong
	case errors.Is(err, sqlfunc.ErrReal):
		return New(fault.NumericOverflow, "")
	case errors.Is(err, sqlfunc.ErrPattern):
		return New(fault.StatementFailed, "").Because(errLongPattern)
	case errors.Is(err, sqlfunc.ErrEscape):
		return New(fault.StatementFailed, "")
	}
	var e *sqlite.Error
	if !errors.As(err, &e) || e.Err != nil {
		return err
	}
	switch e.Primary() {
	case sqlite.CodeConstraint:
		switch e.Code {
		case sqlite.CodeConstraintCheck:
			return New(fault.CheckViolation, after(e.Message, ": "))
		case sqlite.CodeConstraintUnique, sqlite.CodeConstraintPrimaryKey:
			return New(fault.UniqueViolation, after(e.Message, ": "))
		case sqlite.CodeConstraintNotNull:
			return New(fault.NotNullViolation, after(e.Message, ": "))
		case sqlite.CodeConstraintForeignKey:
			return New(fault.ForeignKeyViolation, "")
		case sqlite.CodeConstraintTrigger:
			return New(fault.RequireFailed, e.Message)
		case sqlite.CodeConstraintDatatype:
			f := New(fault.UnstorableValue, after(e.Message, " column "))
			if strings.HasPrefix(e.Message, "cannot store REAL value in INT") {
				f.Cause = errOverflow
			}
			return f
		}
		return New(fault.StatementFailed, "constraint")
	case sqlite.CodeMismatch:
		return New(fault.UnstorableValue, "")
	case sqlite.CodeTooBig:
		return TooLong
	case sqlite.CodeError:
		switch {
		case e.Message == "integer overflow":
			return New(fault.NumericOverflow, "").Because(errOverflow)
		case e.Message == "triggers nested too deep":
			return New(fault.StatementFailed, "").Because(errTriggerDepth)
		case strings.Contains(e.Message, "JSON"): // invalid JSON, or an invalid path
			return New(fault.InvalidJSON, "")
		}
		return New(fault.StatementFailed, "")
	case sqlite.CodeRange, sqlite.CodeAuth:
		return New(fault.StatementFailed, "")
	}
	return fmt.Errorf("the working tree failed: %w", err)
}

func after(s, sep string) string {
	_, rest, _ := strings.Cut(s, sep)
	return rest
}
