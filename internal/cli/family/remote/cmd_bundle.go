package remote

import (
	"errors"
	"io"
	"io/fs"
	"math"
	"path/filepath"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tempdir"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

func BundleCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "bundle", Usage: "write a ledger or a host to one file, for backup or offline transfer", Category: "trust",
		Subcommands: []*cmdline.Command{
			{
				Name: "create", Usage: "write a file that aergo clone and aergo fetch read", ArgsUsage: "FILE",
				Action: serving.OrInHost(a, a.InRepo(bundleCreate), backUpHost), ActsOnServer: true,
				Flags: append([]ucli.Flag{
					&ucli.StringFlag{Name: "since", Usage: "leave out block `REV` and all before it"},
					&ucli.StringSliceFlag{Name: "branch", Aliases: []string{"b"}, Usage: "only branch `B`, or all under eu/*"},
					&ucli.BoolFlag{Name: "no-files", Usage: "leave out the contents of files"},
					&ucli.BoolFlag{Name: "no-waiting", Usage: "leave out the changes that wait for a block"},
					&ucli.BoolFlag{Name: "no-local", Usage: "leave out scratch and local-only branches, which never leave this replica"},
					&ucli.BoolFlag{Name: "shallow", Usage: "leave out the transactions of old blocks that this replica lacks"},
					&ucli.BoolFlag{Name: "accept-omitted", Usage: "for a host: succeed although its folder or its hooks have files that no backup takes"},
					places.NoKeyFlag(),
				}, flags.Encrypt()...),
				Rights: func(c *ucli.Context) forward.Rights {
					file := c.Args().First()
					return forward.Rights{Files: map[string]forward.Access{file: forward.Write, file + places.PartialSuffix: forward.Write}}
				},
				Description: `A bundle is a ledger in one file. It has all branches, blocks and files, but no keys, local tokens,
hooks or settings. If it would lack anything that this replica shows, the command fails, and names
the flag that leaves it out.

FILE - means standard output, and s3://BUCKET/NAME.bundle a bucket. If the key is lost, the command
uses none. To restore a bundle: aergo clone FILE DIR

With --encrypt or --recipient, the bundle is an age file. aergo clone, fetch and bundle verify decrypt
it with your key, or with the key that --decrypt-with names.

In the folder of a host, the file is a backup of the whole host, which may keep running: all
ledgers, and also its keys, tokens, invitations, approvals, hooks and settings.`,
			},
			{
				Name: "verify", Usage: "verify a whole ledger in a file, without keeping it", ArgsUsage: "FILE", Action: a.Action(bundleVerify),
				Flags:       append([]ucli.Flag{&ucli.StringFlag{Name: "ledger", Usage: "the ledger must have the id `ID`"}, flags.Unpublished(), flags.DecryptWith()}, places.GapFlags()...),
				RunsLocally: cmdline.Always,
				Description: `Replays every transaction in a bundle (a ledger in one file), and checks the contents of its files.
A bundle made with --since lacks the older blocks; verify it with aergo fetch FILE. In the backup of
a host, it checks every ledger.`,
			},
		},
	}
}

var errBundleOnTerminal = fault.New(fault.InvalidArgument, "aergo bundle create FILE", "a bundle is binary data and cannot be printed on a terminal")

func bundleExistsError(given string) error {
	return fault.New(fault.OutputExists, "Choose another name, or move the file away.", "%s exists already, and is not overwritten", given)
}

func bundleCreate(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	if err := serving.RefuseFlags(c, "it applies only to the backup of a host", "accept-omitted"); err != nil {
		return err
	}
	key, err := places.BundleKey(a, c)
	if err != nil {
		return err
	}
	recipients, err := places.BundleRecipients(a, c, r)
	if err != nil {
		return err
	}
	o := repo.BundleOptions{
		Since: c.String("since"), Branches: c.StringSlice("branch"),
		NoFiles: c.Bool("no-files"), NoWaiting: c.Bool("no-waiting"), NoLocal: c.Bool("no-local"), Shallow: c.Bool("shallow"),
	}
	bundle := places.Encrypting(func(to io.Writer) error { return r.WriteBundle(a.Ctx, to, key, o) }, recipients)
	var out places.CountingWriter
	write := func(to io.Writer) error {
		out.To = to
		return bundle(&out)
	}
	if c.Args().First() == "-" {
		if a.OutTerminal {
			return errBundleOnTerminal
		}
		return write(a.Out)
	}
	to, err := places.BundlePlaceAt(a, c.Args().First())
	if err == nil {
		err = to.Create(write)
	}
	if errors.Is(err, fs.ErrExist) {
		return bundleExistsError(c.Args().First())
	} else if err != nil {
		return err
	}
	a.Done("%s written, %d KB.", c.Args().First(), (out.Bytes+999)/1000)
	places.SayEncrypted(a, recipients)
	if places.Hosted(a) {
		a.Say("  It has what this clone has fetched. The host may have newer changes: aergo fetch")
	}
	if err := a.Document(map[string]any{"file": c.Args().First(), "bytes": out.Bytes}); err != nil {
		return err
	}
	source := human.ShellWord(c.Args().First())
	if key == nil {
		source = "--unpublished " + source
	}
	if c.IsSet("since") {
		a.Next("aergo fetch %s, in a replica that has the earlier blocks", source)
	} else {
		a.Next("aergo clone %s DIR", source)
	}
	return nil
}

type bundleJSON struct {
	jsonview.Fetched
	places.AcceptedJSON
}

func bundleVerify(a *command.Context, c *ucli.Context) error {
	ledger, err := flags.Ledger(c)
	if err != nil {
		return err
	}
	if c.Args().First() == "-" {
		host, err := hostBackupOnStdin(a)
		if err != nil {
			return err
		}
		return verifyHostBackup(a, c, host)
	}
	from, err := places.OpenBundle(a, c.Args().First())
	if err != nil {
		return err
	}
	defer from.Close()
	if host, isHost := from.(places.HostBackup); isHost {
		return verifyHostBackup(a, c, host)
	}
	dir, err := tempdir.New("verify")
	if err != nil {
		return fault.MarkOS(err)
	}
	defer dir.Remove()
	bar := a.Progress("blocks", -1)
	r, did, err := repo.Clone(a.Ctx, filepath.Join(dir.Path, "clone"), ledger, from, repo.FetchOptions{Execute: math.MaxInt, Unpublished: c.Bool("unpublished"), Progress: func(_ string, done, total int) { bar.Set(done, total) }}, repo.Options{})
	bar.End()
	if err != nil {
		return err
	}
	defer r.Close()
	did.MissingFiles = did.NoFiles
	accepted, incomplete := places.AcceptGaps(a, c, r.Ledger(), did.Report)
	if err := a.Document(bundleJSON{jsonview.FetchedOf(r.Ledger().ID(), did), places.AcceptedOf(accepted)}); err != nil {
		return err
	}
	sayFetched(a, did)
	if did.Err() != nil {
		return fault.New(fault.VerificationFailed, "Ask the sender for a new bundle.", "parts of the bundle are not valid")
	}
	if places.SayAcceptedGaps(a, accepted); incomplete != nil {
		return incomplete
	}
	a.Done("The bundle has ledger %s: %s, %s re-executed.  id %s", r.Ledger().ID().Short(), human.Plural(did.Blocks, "block"), human.Plural(did.Executed, "transaction"), jsonview.ID(r.Ledger().ID()))
	return nil
}
