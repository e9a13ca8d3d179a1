package data

import (
	"cmp"
	"fmt"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/gateway/preview"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

func DbCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "db", Usage: "manage the ledgers of a host, and pull-request previews", Category: "work",
		Subcommands: append([]*cmdline.Command{
			{
				Name: "create", Usage: "create a ledger on a multi-ledger host", ArgsUsage: "NAME", Action: a.Action(dbCreate),
				Flags:       []ucli.Flag{&ucli.StringFlag{Name: "on", Usage: "the address of the host, followed by your owner name there: `https://HOST:7070/OWNER`"}},
				RunsLocally: cmdline.Always,
				Description: `Creates a ledger in the new folder NAME, and pushes it to OWNER/NAME on a shared server. If the
server's address ends with its key, include that part: --on https://HOST:7070/OWNER#.KEY

If you have joined the host, it makes the blocks as after aergo publish, and --on is optional.
If the server runs with --sql, aergo db create also prints an address for psql.`,
			},
			{
				Name: "password", Usage: "give this ledger a new password for psql on its host", Action: a.InRepo(dbPassword),
				Rights: places.Connects,
			},
			{
				Name: "preview", Usage: "make a database for a pull request, with the rows of main", ArgsUsage: "NAME", Action: a.InRepo(dbPreview),
				Description: `Creates or resets preview/NAME, a disposable branch of main, and prints how psql, curl and CI
connect to it. The server deletes the branch after 7 days.`,
			},
		}, dbLedgerCommands(a)...),
	}
}

// previewToken is the name of the token that all previews share, so that a preview adds nothing to the directory.
const previewToken = "previews"

type previewJSON struct {
	jsonview.Branch
	Ends   time.Time `json:"ends"`
	SQL    string    `json:"sql,omitempty"` // for psql
	API    string    `json:"api,omitempty"` // for curl
	Token  string    `json:"token"`
	Secret string    `json:"secret,omitempty"` // of a new token
}

func dbPreview(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	if a.Forwarded == nil || a.Forwarded.Follower == nil {
		return fault.New(fault.InvalidArgument, "aergo serve --sql localhost:5432, in the folder of the ledger", "previews need a server that serves only this ledger, not a host of many ledgers")
	}
	t, err := dbPreviewToken(a, r)
	if err != nil || t.Name == "" {
		return err
	}
	b, err := preview.Make(r, a.Forwarded.Follower.Key, t.Key, c.Args().First())
	if err != nil {
		return err
	}
	rec, err := r.Ledger().Record(b.Name)
	if err != nil {
		return err
	}
	access, err := r.Ledger().AccessOf(t.Account())
	if err != nil {
		return err
	}
	secret := ""
	if t.Hash == nil { // no secret was issued yet
		if secret, err = token.Issue(token.Folder(metadir.Path(r.Dir(), "")), t.Name); err != nil {
			return err
		}
	}
	j := previewJSON{Branch: jsonview.BranchOf(b), Ends: preview.ExpiresAt(rec).UTC(), API: a.Forwarded.Curl, Token: t.Name, Secret: secret}
	user := t.Name + ":" + cmp.Or(secret, "SECRET")
	if a.Forwarded.SQLAddress != "" {
		j.SQL = fmt.Sprintf("postgres://%s@%s/%s", user, a.Forwarded.SQLAddress, b.Name)
	}
	a.Done("Database %s has the rows of main at block %s. It is deleted on %s.", b.Name, b.Head.Short(), a.Date(j.Ends))
	if j.SQL != "" {
		a.Say("  psql %s", j.SQL)
	} else {
		a.Say("  For psql and PostgreSQL drivers: aergo serve --sql localhost:5432")
	}
	if j.API != "" {
		a.Say("  curl -u %s %s/contracts -G -d at=%s", user, j.API, b.Name)
	}
	if access != nil {
		a.Note("Read rules restrict the token %s. It sees no hidden data, cannot write to the contracts that have such data, and cannot create previews. "+
			"To lift this, give it roles to which the rules show everything: aergo grant ROLE --contract CONTRACT --to %[1]s", t.Name)
	} else if j.API != "" {
		a.Say("  In your CI, for pull request N: curl -f -X POST -u %s %s/previews/pr-N", user, j.API)
	}
	if secret == "" {
		a.Say("  The secret was shown when the first preview was made. For a new one: aergo token edit %s --new-secret", t.Name)
	}
	a.Say("  To delete it now: aergo branch -D %s · To keep it: aergo branch -m %[1]s NAME", b.Name)
	return a.Document(j)
}

// dbPreviewToken returns the token for previews, and makes it the first time. The token has no name if others must sign first.
func dbPreviewToken(a *command.Context, r *repo.Repository) (token.Token, error) {
	dir := metadir.Path(r.Dir(), "")
	t, err := token.Make(token.Folder(dir), previewToken)
	if err != nil || t.Hash != nil {
		return t, err
	}
	if done, err := serving.AdmitToken(a, r, t, preview.Folder+"*", true); done || err != nil {
		return token.Token{}, err
	}
	return token.Allow(token.Folder(dir), t.Name, []string{token.All})
}
