package cli

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

func (a *app) bundleCommand() *ucli.Command {
	return &ucli.Command{
		Name: "bundle", Usage: "write a ledger to one file, for backup or offline transfer", Category: "trust",
		Subcommands: []*ucli.Command{
			{
				Name: "create", Usage: "write a file that aergo clone and aergo fetch read", ArgsUsage: "FILE", Action: a.bundleCreate,
				Flags: []ucli.Flag{
					&ucli.StringFlag{Name: "since", Usage: "leave out block `REV` and all before it"},
					&ucli.StringSliceFlag{Name: "branch", Aliases: []string{"b"}, Usage: "only branch `B`, or all under eu/*"},
					&ucli.BoolFlag{Name: "no-files", Usage: "leave out the contents of files"},
				},
			},
			{
				Name: "verify", Usage: "verify a whole ledger in a file, without keeping it", ArgsUsage: "FILE", Action: a.bundleVerify,
				Flags: []ucli.Flag{&ucli.StringFlag{Name: "ledger", Usage: "the ledger must have the id `ID`"}},
			},
		},
	}
}

func (a *app) bundleCreate(c *ucli.Context) error {
	r, key, err := a.openSigning()
	if err != nil {
		return err
	}
	write := func(to io.Writer) error {
		return r.WriteBundle(a.ctx, to, key, c.String("since"), c.StringSlice("branch"), !c.Bool("no-files"))
	}
	if wanted, err := r.Ledger().WantedFiles(); err != nil {
		return err
	} else if len(wanted) > 0 && !c.Bool("no-files") {
		a.Note("This replica lacks the contents of %s, so the bundle omits them. To get them first: aergo fetch --files", human.Plural(len(wanted), "file"))
	}
	if c.Args().First() == "-" {
		if a.OutTerminal {
			return fault.New(fault.InvalidArgument, "aergo bundle create FILE", "a bundle is binary data and cannot be printed on a terminal")
		}
		return write(a.Out)
	}
	name, err := a.output(c.Args().First())
	if err != nil {
		return err
	}
	f, err := a.disk.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return fault.New(fault.OutputExists, "Choose another name, or move the file away.", "%s exists already, and is not overwritten", name)
	}
	if err != nil {
		return fault.New(fault.FileAccess, "", "the bundle cannot be written: %w", err)
	}
	err = write(f)
	if err == nil {
		err = f.Sync()
	}
	if err := cmp.Or(err, f.Close()); err != nil {
		_ = a.disk.RemoveAll(name) // return the first error, not this one
		return err
	}
	info, err := a.disk.Stat(name)
	if err != nil {
		return err
	}
	a.Done("%s written, %d KB.", c.Args().First(), (info.Size()+999)/1000)
	if n := len(keptIn(r)); n > 0 {
		a.Say("  A bundle has blocks only. To send the %s of this replica, too: aergo request -o FILE", human.Plural(n, "request"))
	}
	if err := a.document(map[string]any{"file": c.Args().First(), "bytes": info.Size()}); err != nil {
		return err
	}
	if c.IsSet("since") {
		a.Next("aergo fetch %s, in a replica that has the earlier blocks", human.ShellWord(c.Args().First()))
	} else {
		a.Next("aergo clone %s DIR", human.ShellWord(c.Args().First()))
	}
	return nil
}

func (a *app) bundleVerify(c *ucli.Context) error {
	ledger, err := flags.Ledger(c)
	if err != nil {
		return err
	}
	from, err := repo.OpenBundle(a.path(c.Args().First()))
	if err != nil {
		return err
	}
	defer from.Close()
	dir, err := os.MkdirTemp("", "aergo-verify-")
	if err != nil {
		return fault.MarkOS(err)
	}
	defer os.RemoveAll(dir)
	bar := a.Progress("blocks", -1)
	r, did, err := repo.Clone(a.ctx, filepath.Join(dir, "clone"), ledger, from, repo.FetchOptions{Execute: math.MaxInt, Progress: func(_ string, done, total int) { bar.Set(done, total) }}, repo.Options{})
	bar.End()
	if err != nil {
		return err
	}
	defer r.Close()
	if err := a.document(jsonview.FetchedOf(r.Ledger().ID(), did)); err != nil {
		return err
	}
	a.sayFetched(did)
	if did.Err() != nil {
		return fault.New(fault.VerificationFailed, "Ask the sender for a new bundle.", "parts of the bundle are not valid")
	}
	if err := did.Incomplete(); err != nil {
		return err
	}
	a.Done("The bundle has ledger %s: %s, %s re-executed.  id %s", r.Ledger().ID().Short(), human.Plural(did.Blocks, "block"), human.Plural(did.Executed, "transaction"), jsonview.ID(r.Ledger().ID()))
	return nil
}
