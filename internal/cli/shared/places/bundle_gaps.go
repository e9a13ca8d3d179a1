package places

import (
	"cmp"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
)

// GapFlags returns the flags with which a regular check accepts the gaps that it expects.
func GapFlags() []ucli.Flag {
	return []ucli.Flag{
		&ucli.BoolFlag{Name: "accept-erased", Usage: "succeed although recorded erasures prevent some checks, and list them"},
		&ucli.BoolFlag{Name: "accept-archived", Usage: "succeed although archived blocks cannot be checked, and list the archives"},
		&ucli.BoolFlag{Name: "accept-missing-files", Usage: "succeed although the contents of files are missing"},
	}
}

// AcceptGaps fails if a full verification has other gaps than those that the flags accept.
func AcceptGaps(a *command.Context, c *ucli.Context, l *ledger.Ledger, report audit.Report) (audit.Accepted, error) {
	gaps := audit.Gaps{Erased: c.Bool("accept-erased"), Archived: c.Bool("accept-archived"), Files: c.Bool("accept-missing-files")}
	accepted, err := audit.Accept(a.Ctx, l, report, gaps)
	if !fault.Is(err, audit.IncompleteCode) {
		return accepted, err
	}
	archives, failed := l.History().Archives()
	if report.Unexecuted > 0 && !gaps.Erased {
		fault.Of(err).Next += "\nTo accept the recorded erasures, add --accept-erased."
	}
	if report.Shallow > 0 && len(archives) > 0 && !gaps.Archived {
		fault.Of(err).Next += "\nOld blocks are in " + strings.Join(branch.PlacesOf(archives), ", ") + ". To accept that, add --accept-archived."
	}
	if report.MissingFiles > 0 && !gaps.Files {
		fault.Of(err).Next += "\nTo accept that the contents of files are missing, add --accept-missing-files."
	}
	return accepted, cmp.Or(failed, err)
}

// SayAcceptedGaps prints the erasures and archives that a verification has accepted.
func SayAcceptedGaps(a *command.Context, accepted audit.Accepted) {
	for _, e := range accepted.Erasures {
		a.Say("  Accepted: directory block #%d, %s, by %s: %s", e.Number, a.Date(e.Time), a.Who(e.Account), human.Clean(e.Text(a.Who)))
	}
	for _, archive := range accepted.Archives {
		a.Say("  Accepted without reading it: the archive %s", archive.Place)
	}
}

// AcceptedJSON has the causes of the accepted gaps.
type AcceptedJSON struct {
	Erasures []jsonview.Operation `json:"accepted_erasures,omitempty"`
	Archives []string             `json:"accepted_archives,omitempty"`
}

// AcceptedOf returns the JSON form of the gaps that a verification has accepted.
func AcceptedOf(accepted audit.Accepted) AcceptedJSON {
	return AcceptedJSON{slicesx.Map(accepted.Erasures, jsonview.OperationOf), branch.PlacesOf(accepted.Archives)}
}

// CheckCopyHasFiles lets the command fail at its end if the copy that it has made lacks the contents of files, as this replica does.
func CheckCopyHasFiles(a *command.Context, name string) error {
	missing, err := a.Repo.Node(nil).MissingFiles()
	if err != nil || missing == 0 {
		return err
	}
	a.LeftUndone("%s lacks the contents of %s, as this replica does. To get them: aergo fetch --files SOURCE", name, human.Plural(missing, "file"))
	return nil
}
