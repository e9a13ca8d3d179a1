package remote

import (
	"cmp"
	"crypto"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/shared/contents"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/client/gitremote"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

func clone(a *command.Context, c *ucli.Context) error {
	if places.IsStore(a, c.Args().First()) {
		if err := flags.RefuseFetch(c, "a clone of a store is always complete"); err != nil {
			return err
		}
		if c.IsSet("at") {
			return fault.New(fault.InvalidArgument, "Clone the store, and then its folder: aergo clone DIR OTHER --at REV", "a clone of a store follows it, so it cannot stay at a revision")
		}
		return cloneStore(a, c)
	}
	o, err := flags.FetchOptions(c)
	if err != nil {
		return err
	}
	if c.IsSet("at") && (c.String("at") == "" || o.Depth != 0 || o.Headers) {
		return fault.New(fault.InvalidArgument, "aergo clone SOURCE DIR --at REV", "--at needs a revision, and a clone that is not shallow")
	}
	id, err := flags.Ledger(c)
	if err != nil {
		return err
	}
	if c.Args().First() == "-" {
		host, err := hostBackupOnStdin(a)
		if err != nil {
			return err
		}
		return restoreHost(a, c, host, c.Args().Get(1))
	}
	source, peers, err := hosts.CutPeers(c.Args().First())
	if err != nil {
		return err
	}
	source, err = typedAddress(a, source)
	if err != nil {
		return err
	}
	source, err = takeToken(a, source, a.Env("AERGO_TOKEN"))
	if err != nil {
		return err
	}
	source, err = cloneSource(a, source)
	if err != nil {
		return err
	}
	key, err := a.Reader()
	if err != nil {
		return err
	}
	given, remember := c.Args().Get(1), func() error { return nil }
	if places.IsGitAddress(a, source) {
		given = cmp.Or(given, gitFolderName(source))
		a.CloneDir = a.Path(given)
	} else if isGitRemoteFolder(a, source) {
		given = cmp.Or(given, gitFolderName(filepath.ToSlash(a.AbsolutePath(source))))
	} else if isName(a, source) {
		var at sync.Address
		if at, remember, err = named(a, source, id); err != nil {
			return withJoinedHost(a, source, err)
		}
		source, given = at.String(), cmp.Or(given, path.Base(source))
	}
	from, address, ledger, err := places.Source(a, source, key)
	if err != nil {
		return cloneRefusal(a, key, source, err)
	}
	defer from.Close()
	if !id.IsZero() {
		if !ledger.IsZero() && ledger != id {
			return fault.New(fault.VerificationFailed, "Compare the ledger id with one that you got from a source you trust.", "this is the address of ledger %s, not %s, the ledger that you asked for", ledger, id)
		}
		ledger = id
	}
	if given == "" {
		at, _, _ := strings.Cut(address, "#")
		if given = strings.TrimSuffix(path.Base(filepath.ToSlash(at)), ".bundle"); a.Disk.Same(a.Path(given), at) || given == "." || given == "/" {
			return fault.New(fault.InvalidArgument, "aergo clone SOURCE DIR", "the clone needs a folder name, because none can be derived from the source")
		}
	}
	if host, isHost := from.(places.HostBackup); isHost {
		return restoreHost(a, c, host, given)
	}
	if is, err := places.Serves(a.Path(given)); err != nil {
		return err
	} else if is {
		return fault.New(fault.AlreadyExists, "To update it: aergo -C "+human.ShellWord(given)+" fetch", "there is a ledger in %s already", given)
	}
	o.Remote = tracking.SourceOf(address)
	bar := fetchProgress(a, &o)
	var filesEnd func()
	o.FileProgress, filesEnd = contents.FilesComing(a)
	defer filesEnd()
	r, did, err := repo.Clone(a.Ctx, a.Path(given), ledger, from, o, repo.Options{})
	bar.End()
	if err != nil {
		return cloneRefusal(a, key, source, err)
	}
	a.Repo = r
	if address, err = a.KeepLogin(address); err != nil {
		return err
	}
	if err := errors.Join(client.SetRemotes(a.Repo, []tracking.Remote{{Name: tracking.Origin, Address: address}}), remember()); err != nil {
		return err
	}
	if key != nil {
		if err := a.RecordKey(r.Dir()); err != nil {
			return err
		}
	}
	next := "aergo status"
	if peers != nil {
		if err := hosts.JoinPeers(r.Dir(), *peers); err != nil {
			return err
		}
		next = "aergo serve"
	}
	sayFetched(a, did)
	if failRefused(a, did) {
		a.Note("The clone in %s is incomplete. To try the missing branches again: aergo -C %s fetch", given, human.ShellWord(given))
	}
	if c.IsSet("at") {
		b, err := r.SwitchAt(c.String("at"), key)
		if err != nil {
			return fmt.Errorf("the clone in %s has the newest rows, not those of the revision: %w", given, err)
		}
		a.Say("The current branch is %s, which begins at block %s.", b.Name, b.Head.Short())
	}
	if a.JSON || did.Err() != nil {
		return a.Document(jsonview.FetchedOf(r.Ledger().ID(), did))
	}
	executed := ""
	if did.Executed > 0 && did.Executed == did.Transactions {
		executed = ", all re-executed"
	} else if did.Executed > 0 {
		executed = fmt.Sprintf(", %d of %d changes re-executed", did.Executed, did.Transactions)
	}
	a.Done("Ledger %s cloned into %s: %s%s.  id %s", r.Ledger().ID().Short(), given, human.Plural(did.Blocks, "block"), executed, jsonview.ID(r.Ledger().ID()))
	if err := sayShallow(a); err != nil {
		return err
	}
	if _, isGit := from.(*gitremote.Remote); isGit && (c.IsSet("depth") || c.Bool("state-only") || c.IsSet("contract")) {
		a.Note("The clone is complete, because a Git repository has no rows from which a shallow clone could begin.")
	}
	if ledger.IsZero() {
		a.Say("  Ask somebody you trust for the id of the ledger, and compare it.")
	}
	a.Next("cd %s && %s", human.ShellWord(given), next)
	return nil
}

// cloneRefusal adds to the error of a clone how the user can get access to its source.
func cloneRefusal(a *command.Context, key crypto.Signer, source string, err error) error {
	err = places.Stranger(a, key, dd.Reader, err)
	if !command.IsServer(source) || key == nil {
		return err
	}
	return hosts.WithRestoreAdvice(a, err, source)
}
