package cli

import (
	"bufio"
	"context"
	"errors"
	"io"
	"path/filepath"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/agefile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tempdir"
	"github.com/aergo-git/aergo-git/internal/server/host/backup"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// hostBackup is the backup of a host, where a command expects the source of a ledger. Only aergo clone and aergo bundle verify read it.
type hostBackup struct {
	io.Reader // of its plain text
	file      io.Closer
}

// Fetch implements repo.Source.
func (hostBackup) Fetch(context.Context, sync.Request) (none sync.Answer, err error) {
	return none, fault.New(fault.InvalidArgument, "Restore it with aergo clone FILE DIR, and name the folder DIR/OWNER/NAME.", "this is the backup of a whole host, not the bundle of one ledger")
}

// Close implements repo.Source.
func (b hostBackup) Close() {
	_ = b.file.Close() // it was only read
}

// hostBackupOnStdin reads the backup of a host from standard input. Unlike the bundle of a ledger, it is read only once.
func (a *app) hostBackupOnStdin() (hostBackup, error) {
	in := unreadStream{bufio.NewReader(a.stdin)}
	start, _ := in.Peek(agefile.StartSize) // the next read reports an error
	if !agefile.IsEncrypted(start) {
		return hostBackup{in, in}, nil
	}
	plain, err := decrypt(in, a.decrypter())
	return hostBackup{plain, in}, err
}

// unreadStream lets decrypt go to the start of a stream that nobody has read yet.
type unreadStream struct{ *bufio.Reader }

func (unreadStream) Seek(int64, int) (int64, error) { return 0, nil }
func (unreadStream) Close() error                   { return nil }

// restoreHost is aergo clone for the backup of a host.
func (a *app) restoreHost(c *ucli.Context, from hostBackup, given string) error {
	const why = "a host is always restored whole, and with all its rows"
	if err := refuseOtherFlags(c, why, "verify", "decrypt-with"); err != nil {
		return err
	}
	if c.String("verify") == "headers" {
		return refuseFlags(c, why, "verify")
	}
	if given == "" {
		return fault.New(fault.InvalidArgument, "aergo clone FILE DIR", "the restored host needs a folder name")
	}
	root, err := filepath.Abs(a.path(given))
	if err != nil {
		return err
	}
	if at, err := repo.Find(nearestExisting(root)); err == nil {
		return fault.New(fault.InvalidArgument, "aergo clone FILE DIR", "a host needs a folder that is not in a ledger, and %s is one", at)
	}

	report, err := backup.Restore(a.ctx, from, root, func(r *repo.Repository) error {
		_, err := a.verifyWithProgress(r, c.String("verify") == "full")
		if fault.Is(err, audit.IncompleteCode) { // erasures and archives are no reason to leave a ledger out
			return nil
		}
		return err
	})
	if err != nil {
		return err
	}

	j := backupOf(report)
	j.Host = root
	a.Done("The host of %s is restored into %s: %s, verified.", a.Date(report.Created), given, countLedgers(j.Ledgers))
	for _, l := range j.Ledgers {
		if l.Store != "" {
			a.Say("  %s is no longer attached to its store %s, which may have newer blocks.", l.name(), human.Clean(human.WithoutPasswords(l.Store)))
		}
		if l.Aside != "" {
			a.Say("  %s is not valid, so it is in %s, where the host does not serve it.", l.name(), filepath.Join(given, l.Aside))
		}
	}
	a.Say("  It serves reads, but makes no blocks yet, because clones may have newer ones. Never start the old host again.")
	a.Next("aergo serve --root %[1]s · to take writes again: aergo -C %[1]s branch restore --all", human.ShellWord(given))
	if err := a.document(j); err != nil {
		return err
	}
	return failedLedgers(j.Ledgers, "could not be restored in full, and the host has all the rest")
}

// verifyHostBackup is aergo bundle verify for the backup of a host.
func (a *app) verifyHostBackup(c *ucli.Context, from hostBackup) error {
	if err := refuseFlags(c, "this is the backup of a whole host", "ledger", "unpublished"); err != nil {
		return err
	}
	scratch, err := tempdir.New("verify")
	if err != nil {
		return fault.MarkOS(err)
	}
	defer scratch.Remove()

	executed := 0
	report, err := backup.Check(a.ctx, from, scratch.Path, func(r *repo.Repository) error {
		found, err := a.verifyAcceptingGaps(c, r, true)
		executed += found.Executed
		return err
	})
	if err != nil {
		return err
	}

	j := backupOf(report)
	if err := a.document(j); err != nil {
		return err
	}
	if err := failedLedgers(j.Ledgers, "in the backup could not be verified"); err != nil {
		return err
	}
	a.Done("The backup has the host of %s: %s, %s re-executed.", a.Date(report.Created), countLedgers(j.Ledgers), human.Plural(executed, "transaction"))
	return nil
}

// resumeHost is aergo branch restore in the folder of a host. It does not accept lost blocks or moved heads, which must be decided for each ledger.
func resumeHost(a *app, c *ucli.Context, f tenant.Folder) error {
	if !c.Bool("all") || c.NArg() > 0 {
		return fault.New(fault.InvalidArgument, "For all ledgers: aergo branch restore --all. For one: aergo -C OWNER/NAME branch restore --all", "in the folder of a host, this command needs --all and takes no name")
	}
	if err := refuseFlags(c, "the command writes to each ledger", "read-only"); err != nil {
		return err
	}
	ledgers, err := ledgersOf(f)
	if err != nil {
		return err
	}

	var continued []*ledgerResult
	for _, l := range ledgers {
		l.fail(f.Use(l.path, repo.Options{}, func(r *repo.Repository) error {
			l.Ledger = jsonview.ID(r.Ledger().ID())
			isCopy, err := f.IsSecondCopy(l.Place, r.Ledger().ID())
			if err != nil {
				return err
			}
			if isCopy { // two replicas with one key would contradict each other
				a.Note("%s is only stored, because the host makes the blocks of that ledger under another name.", l.Place)
				return nil
			}
			continued = append(continued, l)
			return resumeBranches(r)
		}))
		if err := a.ctx.Err(); err != nil {
			return err
		}
	}

	a.Done("The host continues %s from the blocks that it has.", countLedgers(continued))
	if err := a.document(map[string]any{"host": f.Root, "ledgers": ledgers}); err != nil {
		return err
	}
	return failedLedgers(ledgers, "cannot continue")
}

func resumeBranches(r *repo.Repository) error {
	records, err := branch.Branches(r.Ledger().Store())
	if err != nil {
		return err
	}
	for _, rec := range records {
		_, _, err := r.RestoreHead(string(rec.Name))
		_, hasMadeBlock := errors.AsType[*objectstore.ConflictError](err) // so the branch continues already
		if err != nil && !hasMadeBlock {
			return err
		}
	}
	return nil
}
