package mergeoracle

import (
	"errors"
	"fmt"
)

// A failureKind names a promise that a history has broken.
type failureKind string

// These kinds are wrong results.
const (
	lostWork        failureKind = "lost work"
	undoneRemoval   failureKind = "undone removal"
	misplacedValue  failureKind = "misplaced value"
	wrongSum        failureKind = "wrong sum"
	wrongConversion failureKind = "wrong conversion"
	wrongMoney      failureKind = "wrong money"
	wrongChoice     failureKind = "ignored choice"
	wrongAudit      failureKind = "wrong audit rows"
	doubledRow      failureKind = "doubled row"
	changedAgain    failureKind = "changed by a second merge"
	brokenTable     failureKind = "broken table"
	brokenFile      failureKind = "broken file"
)

// These kinds are wrong behaviour.
const (
	changedByStop failureKind = "changed by a stop"
	wrongPreview  failureKind = "wrong preview"
	staleClone    failureKind = "stale clone"
	deadEnd       failureKind = "dead end"
	refused       failureKind = "refusal"
	needlessStop  failureKind = "needless stop"
	askedAgain    failureKind = "asked again"
	notVerified   failureKind = "failed verification"
	otherError    failureKind = "other error"
)

type failure struct {
	kind failureKind
	text string
}

func (f *failure) Error() string {
	return string(f.kind) + ": " + f.text
}

func failf(kind failureKind, format string, args ...any) error {
	return &failure{kind: kind, text: fmt.Sprintf(format, args...)}
}

// kindOf returns the empty kind for nil.
func kindOf(err error) failureKind {
	if err == nil {
		return ""
	}
	if f, ok := errors.AsType[*failure](err); ok {
		return f.kind
	}
	return otherError
}
