package fault

import (
	"fmt"
	"slices"
)

// An AdviceKind names a next step that an entrance words in its own way, or completes.
type AdviceKind int

// The kinds of advice. An advice needs a kind of its own only if some entrance treats it differently from others.
const (
	Plain            AdviceKind = iota
	AskForAccess                // ask for the right to read a ledger, which may also not exist
	Rejoin                      // follow a host that was restored from a backup
	ResolveConflicts            // resolve the conflicts of an open merge
	TakeOneSide                 // resolve a conflict with a side, and not with a new value
	MakeRequest                 // ask the producer of a branch to make the change
	RestoreOthers               // restore other tables; the text ends with that command, so flags can follow
)

// Advice says what to do after an error. Its text is a format with arguments, which is worded for the command line. Another
// entrance can go by the kind, or replace single arguments with [Advice.Worded].
type Advice struct {
	Kind AdviceKind

	format string
	args   []any
}

// Advise returns an advice of a kind.
func Advise(kind AdviceKind, format string, args ...any) Advice {
	return Advice{Kind: kind, format: format, args: args}
}

// String returns the text for the command line.
func (a Advice) String() string { return fmt.Sprintf(a.format, a.args...) }

// Worded returns the text, with each argument replaced by what word returns for it.
func (a Advice) Worded(word func(arg any) any) string {
	args := make([]any, len(a.args))
	for i, arg := range a.args {
		args[i] = word(arg)
	}
	return fmt.Sprintf(a.format, args...)
}

// Then returns the advice with another one after it. The kind stays.
func (a Advice) Then(next Advice) Advice {
	if a.String() == "" {
		return next
	}
	return Advise(a.Kind, a.format+" "+next.format, slices.Concat(a.args, next.args)...)
}

// Advised is [New] for an advice that has a kind or arguments.
func Advised(id string, advice Advice, what string, args ...any) *Error {
	e := New(id, advice.String(), what, args...)
	if e.Next == advice.String() { // a local failure keeps its own next step
		e.advice = &advice
	}
	return e
}

// Advice returns the next step of the error with its kind and arguments. A nil error has an empty one.
func (e *Error) Advice() Advice {
	switch {
	case e == nil:
		return Advice{}
	case e.advice != nil && e.advice.String() == e.Next:
		return *e.advice
	}
	return Advise(Plain, "%s", e.Next)
}

// SetAdvice replaces the next step of the error.
func (e *Error) SetAdvice(advice Advice) {
	e.Next = advice.String()
	e.advice = &advice
}

// Advises reports whether the next step of err is of a kind.
func Advises(err error, kind AdviceKind) bool { return Of(err).Advice().Kind == kind }

// Explain returns the next step for an error that has none of its own.
func Explain(id string) string { return "To learn more about the error: aergo explain " + id }
