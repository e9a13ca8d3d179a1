package command

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// LeftUndone records a part of the command's work that has not happened. The command goes on with the other parts, and then fails,
// because the exit status 0 says that all of it has happened. The text is a full sentence, and may end with advice.
func (a *Context) LeftUndone(format string, args ...any) {
	a.undone = append(a.undone, fmt.Sprintf(format, args...))
}

// WarnOfUndone names the parts that are left undone, for a command that ends with another error.
func (a *Context) WarnOfUndone() {
	for _, part := range a.undone {
		a.Warn("%s", part)
	}
	a.undone = nil
}

// CheckComplete fails if the command has left a part of its work undone, or if one of its merges has excluded work.
func (a *Context) CheckComplete() error {
	excluded := a.checkAllArrived()
	if len(a.undone) == 0 {
		return excluded
	}

	parts := a.undone
	if excluded != nil {
		parts = append(parts, fault.Of(excluded).What)
	}
	return fault.New(fault.PartlyDone, "", "the command has done only a part of its work:\n  %s", strings.Join(parts, "\n  "))
}
