package rejoin

import (
	"context"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// A Report says what a run has done. It is also valid beside an error.
type Report struct {
	Directories  []*hosting.Loss // as in the plan
	HasFollowed  bool            // the member has given up a history for that of the host
	Resent       int             // the changes of dropped blocks that their branches have again
	Lost         []string        // the changes that are not restored
	HasNamedGaps bool            // a message has named something else that the member has seen, and that the host lacks
	Denial       error           // set if the host denies access to the clone's ledger, so that only directories were compared

	waysOut []string // the advice for Lost
}

// AddUndoneSettings adds to Lost each setting of the member that the host no longer has. It does so once, because the other value may be intended.
func (r *Report) AddUndoneSettings(ctx context.Context, host *hosting.Client) error {
	undone, err := host.UndoneSettings(ctx)
	if err != nil {
		return err
	}
	for _, setting := range undone {
		r.Lost = append(r.Lost, setting.UndoneText())
		host.ForgetSetting(setting)
	}
	return nil
}

// LostError returns an error that names the changes which are not restored, or nil if there are none.
func (r *Report) LostError() error {
	if len(r.Lost) == 0 {
		return nil
	}
	next := "Make these changes again if they are still needed."
	if len(r.waysOut) > 0 {
		next = strings.Join(r.waysOut, "\n") + "\nMake any other change again if it is still needed."
	}
	return fault.New(fault.StateConflict, next, "you follow the host again, but not everything is restored:\n  %s", strings.Join(r.Lost, "\n  "))
}

// Progress hears of the steps of a run as they happen.
type Progress interface {
	// Tell gets a line for the user.
	Tell(kind Kind, line string)
	// Fetched gets the result of the first fetch, and of one that has failed.
	Fetched(repo.Fetched)
	// Who returns the name by which the user knows an account.
	Who(objectstore.Account) string
}

// A Kind says what a line of Progress is about.
type Kind int

// These are the kinds of lines.
const (
	Outcome  Kind = iota // what has become of a branch or a merge request
	Warning              // something that the user may have to repair
	Recovery             // rights or tokens that the host has got back
)

func (j *rejoining) tell(format string, args ...any) {
	j.progress.Tell(Outcome, fmt.Sprintf(format, args...))
}

func (j *rejoining) warn(format string, args ...any) {
	j.progress.Tell(Warning, fmt.Sprintf(format, args...))
}

func (j *rejoining) tellRecovered() {
	for _, line := range j.host.Recovered {
		j.progress.Tell(Recovery, line)
	}
	j.host.Recovered = nil
}
