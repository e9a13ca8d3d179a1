package access

import (
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func IdentityCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "identity", Usage: "name accounts in the directory, and manage their keys", Category: "trust",
		Subcommands: []*cmdline.Command{
			{
				Name: "add", Usage: "give an account a name in the directory", ArgsUsage: "NAME KEY|FILE|ACCOUNT…", Action: a.InRepo(identityAdd),
				Flags:       []ucli.Flag{&ucli.IntFlag{Name: "threshold", Usage: "make a joint account of all these keys, of which any `M` must sign"}},
				Requestable: true,
				Description: `Gives an account a name. Identify the account by a public key line, a .pub file, or the name or
account of one of your keys. Only an admin of all branches can name accounts. A name gives no
rights; use aergo grant.

A joint (multi-signature) account cannot produce blocks. It acts through aergo request --as NAME,
which collects its signatures.`,
			},
			{
				Name: "add-key", Usage: "add a key to an account", ArgsUsage: "NAME KEY|FILE…", Action: identityNewKeys(a, true),
				Requestable: true,
				Description: `Any of an account's keys can sign for it, so you can use one per machine. The account itself or an
admin of all branches can add a key.`,
			},
			{
				Name: "rotate", Usage: "replace all keys of an account by a new key", ArgsUsage: "NAME KEY|FILE…", Action: identityNewKeys(a, false),
				Flags:       []ucli.Flag{&ucli.BoolFlag{Name: "drop-unmerged", Usage: "go on even if calls or approvals of the account that are not merged yet become invalid"}},
				Requestable: true, Rights: sending.Fetches,
				Description: `Replaces an account's keys, keeping its name and rights. The old keys stay valid only in existing
blocks, and can never be reused. The account or an admin of all branches can do this.

The account that signs the ledger's record of rights needs the admins' signatures to rotate its
keys. So do its standbys, the accounts that may take over from it. A thief therefore cannot replace
these keys with a stolen key alone.`,
			},
			identityRevokeCommand(a),
			{Name: "list", Usage: "list the names", Flags: []ucli.Flag{flags.All()}, Action: a.InRepo(identityList)},
			{Name: "show", Usage: "show the keys and roles of an account", ArgsUsage: "NAME|ACCOUNT", Action: a.InRepo(identityShow)},
		},
	}
}

func identityAdd(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	name, given := c.Args().First(), strings.Join(c.Args().Tail(), " ") // a key's line has spaces
	descriptor, account, err := descriptorOf(a, c, r, given)
	if err != nil {
		return err
	}
	if done, err := rights.Change(a, r, dd.AddIdentity{Name: name, Descriptor: descriptor}); done || err != nil {
		return err
	}
	i, _, err := r.Ledger().Identity(name)
	if err != nil {
		return err
	}
	a.Done("%s is now the name of %s for everybody.", human.Clean(name), account)
	if c.Int("threshold") < 2 {
		a.Next("aergo grant writer --to %s", name)
	}
	return a.Document(jsonview.IdentityOf(i))
}

// descriptorOf returns the descriptor of an account with one key or, with --threshold, with several
// keys that sign together. An identity of one key can stand for that key.
func descriptorOf(a *command.Context, c *ucli.Context, r *repo.Repository, given string) ([]byte, objectstore.Account, error) {
	if !c.IsSet("threshold") {
		line, err := a.Keyring.PublicLine(given)
		if err != nil {
			return nil, "", err
		}
		return keys.Descriptor(line)
	}
	var lines []string
	for _, key := range c.Args().Tail() {
		line, err := a.Keyring.PublicLine(key)
		if fault.Is(err, fault.NoSuchKey) {
			if i, ok, e := r.Ledger().Identity(key); e == nil && ok {
				if _, known, _, e := r.Ledger().KeysOf(i); e == nil && len(known) == 1 {
					line, err = known[0], nil
				}
			}
		}
		if err != nil {
			return nil, "", err
		}
		lines = append(lines, line)
	}
	return keys.Joint(c.Int("threshold"), lines)
}

func identityList(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	list, err := r.Ledger().Identities()
	if err != nil {
		return err
	}
	var lines [][]string
	list, left := render.Truncate(&a.Printer, c.Bool("all"), list, nil)
	for _, i := range list {
		lines = append(lines, []string{human.Clean(i.Name), string(i.Account), a.Date(time.UnixMilli(i.Added))})
	}
	a.Columns(lines)
	a.SayOmitted(left, "aergo identity list --all")
	return a.Document(jsonview.IdentitiesOf(list))
}

func identityDocument(a *command.Context, r *repo.Repository, i dd.Identity) error {
	threshold, lines, changes, err := r.Ledger().KeysOf(i)
	if err != nil {
		return err
	}
	grants, err := roles.GrantsOf(r, i.Account)
	if err != nil {
		return err
	}
	return a.Emit(jsonview.IdentityDetails{Identity: jsonview.IdentityOf(i), Threshold: threshold, Keys: lines, Changes: changes, Grants: slicesx.Map(grants, jsonview.GrantOf)})
}

func identityShow(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	i, err := identityNamed(a, r, c.Args().First())
	if err != nil {
		return err
	}
	if a.JSON {
		return identityDocument(a, r, i)
	}
	grants, err := roles.GrantsOf(r, i.Account)
	if err != nil {
		return err
	}
	threshold, keys, changes, err := r.Ledger().KeysOf(i)
	if err != nil {
		return err
	}
	how := keysInWords(threshold, len(keys))
	if changes > 0 {
		how += ", changed " + human.Plural(int(changes), "time")
	}
	a.Columns([][]string{{"name", human.Clean(i.Name)}, {"account", string(i.Account)}, {"added", a.Date(time.UnixMilli(i.Added))}, {"keys", how}})
	for _, k := range keys {
		pub, _, err := sign.ParsePublicKey(k)
		if err != nil {
			return err
		}
		a.Say("  %x  %s", pub[:4], k) // dd log and request print these digits for the key
	}
	if len(grants) == 0 {
		a.Say("This account has no role on any branch.")
		a.Next("aergo grant writer --to %s", i.Name)
		return nil
	}
	a.Say("roles")
	a.Columns(slicesx.Map(grants, func(g dd.RoleRecord) []string {
		return []string{"  " + string(g.Role), human.Clean(g.Pattern), "by " + a.Who(g.By), a.Date(time.UnixMilli(g.Since))}
	}))
	return nil
}
