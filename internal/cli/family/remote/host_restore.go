package remote

import (
	"bufio"
	"path/filepath"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/agefile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tempdir"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/host/backup"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

// hostBackupOnStdin reads the backup of a host from standard input. Unlike the bundle of a ledger, it is read only once.
func hostBackupOnStdin(a *command.Context) (places.HostBackup, error) {
	in := unreadStream{bufio.NewReader(a.Stdin)}
	start, _ := in.Peek(agefile.StartSize) // the next read reports an error
	if !agefile.IsEncrypted(start) {
		return places.HostBackup{Reader: in, File: in}, nil
	}
	plain, err := places.Decrypt(in, a.Decrypter())
	return places.HostBackup{Reader: plain, File: in}, err
}

// unreadStream lets decrypt go to the start of a stream that nobody has read yet.
type unreadStream struct{ *bufio.Reader }

func (unreadStream) Seek(int64, int) (int64, error) { return 0, nil }
func (unreadStream) Close() error                   { return nil }

// restoreHost is aergo clone for the backup of a host.
func restoreHost(a *command.Context, c *ucli.Context, from places.HostBackup, given string) error {
	const why = "a host is always restored whole, and with all its rows"
	if err := serving.RefuseOtherFlags(c, why, "verify", "decrypt-with"); err != nil {
		return err
	}
	if c.String("verify") == "headers" {
		return serving.RefuseFlags(c, why, "verify")
	}
	if given == "" {
		return fault.New(fault.InvalidArgument, "aergo clone FILE DIR", "the restored host needs a folder name")
	}
	root, err := filepath.Abs(a.Path(given))
	if err != nil {
		return err
	}
	if at, err := repo.Find(command.NearestExisting(root)); err == nil {
		return fault.New(fault.InvalidArgument, "aergo clone FILE DIR", "a host needs a folder that is not in a ledger, and %s is one", at)
	}

	report, err := backup.Restore(a.Ctx, from, root, func(r *repo.Repository) error {
		_, err := serving.VerifyWithProgress(a, r, c.String("verify") == "full")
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
	a.Done("The host of %s is restored into %s: %s, verified.", a.Date(report.Created), given, serving.CountLedgers(j.Ledgers))
	for _, l := range j.Ledgers {
		if l.Store != "" {
			a.Say("  %s is no longer attached to its store %s, which may have newer blocks.", l.Name(), human.Clean(human.WithoutPasswords(l.Store)))
		}
		if l.Aside != "" {
			a.Say("  %s is not valid, so it is in %s, where the host does not serve it.", l.Name(), filepath.Join(given, l.Aside))
		}
	}
	a.Say("  It serves reads, but makes no blocks yet, because clones may have newer ones. Never start the old host again.")
	a.Next("aergo serve --root %[1]s · to take writes again: aergo -C %[1]s branch restore --all", human.ShellWord(given))
	if err := a.Document(j); err != nil {
		return err
	}
	return serving.FailedLedgers(j.Ledgers, "could not be restored in full, and the host has all the rest")
}

// verifyHostBackup is aergo bundle verify for the backup of a host.
func verifyHostBackup(a *command.Context, c *ucli.Context, from places.HostBackup) error {
	if err := serving.RefuseFlags(c, "this is the backup of a whole host", "ledger", "unpublished"); err != nil {
		return err
	}
	scratch, err := tempdir.New("verify")
	if err != nil {
		return fault.MarkOS(err)
	}
	defer scratch.Remove()

	executed := 0
	report, err := backup.Check(a.Ctx, from, scratch.Path, func(r *repo.Repository) error {
		found, err := serving.VerifyAcceptingGaps(a, c, r, true)
		executed += found.Executed
		return err
	})
	if err != nil {
		return err
	}

	j := backupOf(report)
	if err := a.Document(j); err != nil {
		return err
	}
	if err := serving.FailedLedgers(j.Ledgers, "in the backup could not be verified"); err != nil {
		return err
	}
	a.Done("The backup has the host of %s: %s, %s re-executed.", a.Date(report.Created), serving.CountLedgers(j.Ledgers), human.Plural(executed, "transaction"))
	return nil
}
