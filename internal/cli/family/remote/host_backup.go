package remote

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/host/backup"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

// backupJSON describes the backup of a host.
type backupJSON struct {
	File    string                  `json:"file,omitempty"`
	Bytes   int64                   `json:"bytes,omitempty"`
	Host    string                  `json:"host,omitempty"` // the folder of a restored host
	Created time.Time               `json:"created"`
	Ledgers []*serving.LedgerResult `json:"ledgers"`
	Omitted []string                `json:"omitted,omitempty"`
}

func backupOf(report backup.Report) backupJSON {
	j := backupJSON{Created: report.Created, Ledgers: []*serving.LedgerResult{}, Omitted: report.Omitted}
	for _, l := range report.Ledgers {
		result := &serving.LedgerResult{Place: l.Place, Deleted: l.Deleted, Ledger: jsonview.ID(l.ID), Store: l.Store, Aside: l.Aside}
		result.Fail(l.Err)
		if l.Unpublished != nil {
			result.Unpublished = human.WithoutPasswords(l.Unpublished.Error())
		}
		j.Ledgers = append(j.Ledgers, result)
	}
	return j
}

// backUpHost is aergo bundle create in the folder of a host.
func backUpHost(a *command.Context, c *ucli.Context, f tenant.Folder) error {
	if err := serving.RefuseOtherFlags(c, "the backup of a host is always complete", "encrypt", "recipient", "no-key", "accept-omitted"); err != nil {
		return err
	}
	if err := backup.CheckHost(f); err != nil {
		return err
	}
	recipients, err := places.Recipients(a, c)
	if err != nil {
		return err
	}

	var report backup.Report
	write := places.Encrypting(func(to io.Writer) (err error) {
		report, err = backup.Write(a.Ctx, to, f)
		return err
	}, recipients)
	given := c.Args().First()
	size, err := writeBackup(a, given, f.Root, write)
	if err != nil {
		return err
	}

	j := backupOf(report)
	j.File, j.Bytes = given, size
	j.Omitted = slices.DeleteFunc(j.Omitted, func(file string) bool { return isOutput(a, file, given) })
	if len(j.Omitted) > 0 && !c.Bool("accept-omitted") {
		a.LeftUndone("The backup has all the rest, but not these files: %s. Move them into .aergo, or back them up yourself and add --accept-omitted.",
			human.Clean(strings.Join(j.Omitted, ", ")))
	}
	warnOfUnpublished(a, report.Ledgers)
	incomplete := serving.FailedLedgers(j.Ledgers, "could not be backed up in full, and the backup has all the rest")
	if given == "-" {
		if recipients == nil {
			a.Warn("%s", secretsWarning)
		}
		return incomplete
	}

	a.Done("%s written, %d KB: the host with %s.", given, (size+999)/1000, serving.CountLedgers(j.Ledgers))
	places.SayEncrypted(a, recipients)
	if recipients == nil {
		a.Say("  %s", secretsWarning)
	}
	if err := a.Document(j); err != nil {
		return err
	}
	if incomplete != nil {
		return incomplete
	}
	a.Next("aergo bundle verify %s", human.ShellWord(given))
	return nil
}

// warnOfUnpublished names the ledgers whose newest heads the host could not sign for its backup. It does so also with --quiet and --json,
// because a scheduled backup has these flags.
func warnOfUnpublished(a *command.Context, ledgers []backup.Ledger) {
	const next = "The backup has their blocks. After a restore, clones get them only once you have run: aergo branch restore --all"
	for _, l := range ledgers {
		if l.Unpublished == nil {
			continue
		}
		cause := human.WithoutPasswords(l.Unpublished.Error())
		if a.JSON {
			problem := health.Problem{Ledger: l.Place, Task: "signing the newest heads", What: cause, Next: next}
			a.WriteJSON(a.Err, map[string]any{"problems": []health.Problem{problem}})
		} else {
			fmt.Fprintf(a.Err, "! The host could not sign the newest heads of %s: %s\n  %s\n", l.Place, human.CleanLines(cause), next)
		}
	}
}

const secretsWarning = "The backup is not encrypted, and has all data, the host's keys and the secrets of tokens and hooks. To encrypt it: --recipient KEY"

// writeBackup writes the backup of the host in root to the place that the user has named, and returns its size.
func writeBackup(a *command.Context, given, root string, write func(io.Writer) error) (size int64, err error) {
	var out places.CountingWriter
	counted := func(to io.Writer) error {
		out.To = to
		return write(&out)
	}
	if given == "-" {
		if a.OutTerminal {
			return 0, errBundleOnTerminal
		}
		err := counted(a.Out)
		return out.Bytes, err
	}

	place, err := places.BundlePlaceAt(a, given)
	if err != nil {
		return 0, err
	}
	if file, isFile := place.(places.FilePlace); isFile {
		if isBackedUp(root, file.Absolute) {
			return 0, fault.New(fault.InvalidArgument, "Name a file on another disk.", "%s would be part of its own backup", given)
		}
		err = file.CreateWhole(counted)
	} else {
		err = place.Create(counted)
	}
	if errors.Is(err, fs.ErrExist) {
		return 0, bundleExistsError(given)
	}
	return out.Bytes, err
}

// isBackedUp reports whether a file is in a folder that the backup of a host copies.
func isBackedUp(root, file string) bool {
	for dir := filepath.Dir(file); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		below, err := filepath.Rel(root, dir)
		if err == nil && (below == ".aergo" || tenant.IsPlace(filepath.ToSlash(below))) {
			return true
		}
	}
	return false
}

// isOutput reports whether a file is the one to which the backup was written.
func isOutput(a *command.Context, file, given string) bool {
	output, err := filepath.Abs(a.AbsolutePath(given))
	return err == nil && file == output+places.PartialSuffix
}
