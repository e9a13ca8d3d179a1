package server

import (
	"crypto"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

func ArchiveCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "archive", Usage: "move the history before a block to a bundle, and free its space", ArgsUsage: "REV FILE", Category: "history",
		Flags:  append([]ucli.Flag{&ucli.BoolFlag{Name: "dry-run", Usage: "show what would be moved, and change nothing"}, &ucli.BoolFlag{Name: "no-files", Usage: "leave the contents of files out of the archive"}, places.NoKeyFlag(), flags.DecryptWith()}, flags.Encrypt()...),
		Action: a.InRepo(runArchive),
		Rights: func(c *ucli.Context) forward.Rights {
			return forward.Rights{Decrypts: true, Files: map[string]forward.Access{c.Args().Get(1): forward.Write}}
		},
		Description: `Writes a bundle to FILE or to s3://BUCKET/NAME.bundle, and verifies it in a temporary clone. Only
then it deletes the transactions and changes of the blocks before REV, which is a block, tag or time.
Headers, files, and all blocks since the oldest branch began stay; the archive has a copy of the
files. After an interruption, run it again.

To bring the blocks back: aergo fetch --unshallow FILE`,
	}
}

type archiveJSON struct {
	Archive      string   `json:"archive"`
	Blocks       int      `json:"blocks"`
	Transactions int      `json:"transactions"`
	HeldBy       []string `json:"held_by"` // the branches and merges that need older blocks
	Before       int64    `json:"bytes_before"`
	After        int64    `json:"bytes_after"`
}

func runArchive(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	to, err := places.BundlePlaceAt(a, c.Args().Get(1))
	if err != nil {
		return err
	}
	recipients, err := places.BundleRecipients(a, c, r)
	if err != nil {
		return err
	}
	if recipients != nil {
		to = places.EncryptedPlace{ArchivePlace: to, Recipients: recipients, Identity: a.Decrypter()}
	}
	place := to.String()
	var key crypto.Signer
	if c.Bool("dry-run") {
		to = nil
	} else if key, err = places.BundleKey(a, c); err != nil {
		return err
	}
	did, err := r.Archive(a.Ctx, key, c.Args().First(), to, !c.Bool("no-files"))
	if err != nil {
		return err
	}
	what := human.Plural(did.Blocks, "block") + " with " + human.Plural(did.Transactions, "transaction")
	switch {
	case did.Blocks == 0:
		a.Done("There is nothing to archive.")
	case to == nil:
		a.Say("Dry run, this would be archived: %s.", what)
	default:
		a.Done("Archived %s in %s, and verified the archive.", what, place)
		places.SayEncrypted(a, recipients)
		a.Say("  Blocks and states took %s here, and take %s now.", human.Size(did.Before), human.Size(did.After))
		a.SayNote("  Keep a second copy of the archive, because later backups lack these blocks.")
	}
	if len(did.HeldBy) > 0 {
		a.Say("  Older blocks stay for %s.", human.Clean(strings.Join(did.HeldBy, ", ")))
		a.Next("to archive more, merge and delete such a branch, and name a block after such a merge")
	}
	return a.Document(archiveJSON{place, did.Blocks, did.Transactions, append([]string{}, did.HeldBy...), did.Before, did.After})
}
