package access

import (
	"slices"
	"strconv"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

func identityRevokeCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "revoke", Usage: "revoke a stolen key", ArgsUsage: "NAME [KEY|FILE…]", Action: a.InRepo(identityRevoke),
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "replace", Usage: "replace the revoked key by `KEY`"},
			&ucli.StringSliceFlag{Name: "last", Usage: "the last block of a branch in which the key's signatures stay valid, `BRANCH=BLOCK`; may be repeated"},
			&ucli.StringFlag{Name: "reason", Usage: "give the reason, `TEXT`, which everybody can read"},
		},
		Requestable: true, Rights: sending.Fetches,
		Description: `Permanently invalidates new signatures by a key. Earlier signatures stay valid up to each branch's
head in this replica, or up to the block given by --last. On branches that this replica lacks, all
the key's signatures become invalid. The command fetches first, and the producer refuses it if the
key has signed since.

If --last leaves out signatures of the key, the branch takes no more blocks until an admin runs
aergo branch producer.
A branch that has merged these blocks, or begins at them, needs --last too.

If the account has been the creator, producer, validator or standby of a branch with validators,
the command first changes its keys, and has the validators make a final block, which becomes the
last valid one. If it stops halfway, run it again. Where it cannot take these steps, it warns you.

For other accounts, a call can become final while the revocation travels, and the branch then
stops. To accept that block, revoke the key again, as aergo status on a validator says.

KEY is a public key line, a .pub file, the name of one of your keys, or the 8 digits that
aergo identity show prints. To revoke an account's only key, add --replace with a new key. Without
KEY, the whole account is permanently revoked.

Revoking a key can require several admins' signatures: see aergo help dd threshold.`,
	}
}

func identityRevoke(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	last, err := lastBlocks(c, r)
	if err != nil {
		return err
	}
	_, unfetched := sending.FetchFirst(a, r)
	mayAcceptRefused := fault.Is(unfetched, fault.KeyRevoked) && len(last) > 0
	if unfetched != nil && !mayAcceptRefused {
		return unfetched
	}

	name, key := c.Args().First(), strings.Join(c.Args().Tail(), " ")
	i, err := identityNamed(a, r, name)
	if err != nil {
		return err
	}
	if key != "" && (a.Keyring.Own(key).Line != "" || strings.HasSuffix(key, ".pub")) {
		if key, err = a.Keyring.PublicLine(key); err != nil {
			return err
		}
	}
	w := change.Revoking{Key: key, Last: last, Reason: c.String("reason")}
	if c.IsSet("replace") {
		if key == "" {
			return fault.New(fault.InvalidArgument, "To revoke one key: aergo identity revoke "+human.ShellWord(name)+" KEY --replace NEWKEY", "--replace needs the key that it replaces; without a key the whole account is revoked")
		}
		if w.Instead, err = a.Keyring.PublicLine(c.String("replace")); err != nil {
			return err
		}
	}
	revocation, kept, err := change.Revocation(r.Ledger(), i, w)
	if err != nil {
		return err
	}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	_, repeated, err := state.Revoked(revocation.Account, revocation.Key)
	if err != nil {
		return err
	}
	if unfetched != nil && !repeated {
		return unfetched
	}

	sayLastBlocks(a, i, revocation, kept, repeated)
	if revocation.Keys != nil { // the account continues with other keys
		if _, err := tellUnsettled(a, r, i); err != nil {
			return err
		}
	}
	if err := a.Confirm("Revoke?", "aergo identity revoke "+human.ShellWord(name)+" … --yes"); err != nil {
		return err
	}
	if len(change.StoppableBranches(kept)) > 0 {
		if revocation, kept, err = secureRevocation(a, r, i, w); err != nil {
			return err
		}
	}

	a.AtOnce = slices.ContainsFunc(kept, func(k change.Kept) bool { return k.Suspended }) // like the steps before it
	mine := signsWith(a, revocation.Key)
	revoke := func() error {
		if err := rights.ChangeAndTell(a, r, revocation); err != nil {
			return err
		}
		return sayRejectedHistories(a, r, revocation.Intended)
	}
	if err := revoking(a, r, i.Account, revoke); err != nil || a.JSON || !mine || w.Instead == "" {
		return err
	}
	if _, lines, _, err := r.Ledger().KeysOf(i); err != nil || !slices.ContainsFunc(lines, func(l string) bool { return strings.HasPrefix(w.Instead, l) }) {
		return err // the revocation still waits for other admins
	}
	return useKey(a, r, c.String("replace"))
}

// signsWith reports whether the chosen key has a public key.
func signsWith(a *command.Context, public []byte) bool {
	signing, err := a.Keyring.Find(a.ChosenKey())
	return err == nil && keys.Same(signing.Line, public)
}

// sayLastBlocks shows the plan of a revocation. repeated says that the key is revoked already.
func sayLastBlocks(a *command.Context, i dd.Identity, c dd.RevokeKey, kept []change.Kept, repeated bool) {
	who := human.Clean(i.Name)
	what := "the whole account " + who
	if len(c.Key) > 0 {
		what = "this key of " + who
	}
	a.Say("The signatures of %s stay valid up to these blocks", what)

	lines := make([][]string, len(kept))
	for n, k := range kept {
		number, lost := "#"+strconv.FormatUint(k.Number, 10), ""
		if k.Missing {
			number = "not in this replica"
		}
		if k.Lost > 0 {
			lost = human.Plural(k.Lost, "block") + " of " + who + " after it"
		}
		lines[n] = []string{"  " + human.Clean(k.Branch), k.Block.Short(), number, lost}
	}
	a.Columns(lines)

	if repeated {
		a.Say("On other branches, the earlier revocation applies. This cannot be undone.")
	} else {
		a.Say("On other branches, none of its signatures stay valid. This cannot be undone.")
	}
}

// lastBlocks returns the revisions of --last by branch.
func lastBlocks(c *ucli.Context, r *repo.Repository) (map[string]string, error) {
	last := map[string]string{}
	for _, text := range c.StringSlice("last") {
		name, rev, ok := strings.Cut(text, "=")
		if !ok || name == "" || rev == "" {
			return nil, fault.New(fault.InvalidFlagValue, "aergo identity revoke bob 3de3f1fa --last main=51d7af0", "--last takes BRANCH=BLOCK, not %q", text)
		}
		block, err := client.PinRevision(r, rev)
		if err != nil {
			return nil, err
		}
		last[name] = block
	}
	return last, nil
}

// sayRejectedHistories says how to go on with those of the branches that have an invalid block now.
func sayRejectedHistories(a *command.Context, r *repo.Repository, ids []branch.ID) error {
	l := r.Ledger()
	state, err := l.DD().Head()
	if err != nil {
		return err
	}

	for _, id := range ids {
		rec, err := l.BranchByID(id)
		if err != nil {
			return err
		}
		head, err := branch.Head(l.Store(), id)
		if err != nil {
			return err
		}
		rejected, err := audit.FirstRejected(l, state, rec, head)
		if err != nil {
			return err
		}
		if rejected == nil {
			continue
		}

		known, _, err := state.Branch(id)
		if err != nil {
			return err
		}
		a.Warn("Branch %s takes no more blocks, because its block #%d is invalid now. %s", rec.Name, rejected.Block.Number, human.Clean(audit.RepairAdvice(l, known, head, rejected.Cause)))
	}
	return nil
}
