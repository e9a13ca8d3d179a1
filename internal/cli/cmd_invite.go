package cli

import (
	"cmp"
	"crypto/ed25519"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/keys"
)

func inviteCommand(a *app) *cmdline.Command {
	return &cmdline.Command{
		Name: "invite", Usage: "invite a person to a hosted ledger or an organisation", ArgsUsage: "NAME", Category: "trust", Action: a.inHostSession(runInvite),
		UpdatesTeam: true,
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "role", Value: string(dd.Reader), Usage: "give the role `R`: reader (default), writer, editor, producer or admin"},
			&ucli.StringFlag{Name: "expires", Value: "7d", Usage: "the link expires after `TIME`, such as 12h or 7d (default)"},
			onFlag("HOST/OWNER[/NAME]"),
		},
		RunsLocally: cmdline.Always,
		Description: `Prints a link that admits one person, under NAME. Somebody who has joined the organisation before
gets the role at once. A second invitation for a name replaces the first, and aergo remove NAME
withdraws it. Outside of a ledger, the person joins only your organisation.

A reader reads. A writer also calls actions, proposes any change on a branch of their own, and
approves. An editor is a writer who also edits the rows of the team's tables. A producer is a writer
who also merges. An admin also invites and removes people.`,
	}
}

func runInvite(a *app, c *ucli.Context, s hostSession) error {
	expires, err1 := flags.Expiry(c, s.Now)
	who := hosting.Invited{Name: c.Args().First(), Role: dd.Role(c.String("role")), Expires: expires}
	err2 := hosting.CheckRole(who.Role)
	_, once, err3 := ed25519.GenerateKey(nil)
	switch err := cmp.Or(err1, err2, err3, dd.CheckIdentityName(who.Name)); {
	case err != nil:
		return err
	case expires.IsZero() || expires.Sub(s.Now) > hosting.MaxLife:
		return fault.New(fault.InvalidFlagValue, "--expires 30d", "an invitation is valid for at most 30 days")
	case s.Name == "" && c.IsSet("role") && who.Role != dd.Admin:
		return fault.New(fault.InvalidArgument, "Run the command in a ledger that you have published, or add --on HOST/OWNER/NAME. Without --role, the person joins only the organisation "+s.Owner+".",
			"the role %s needs a ledger", who.Role)
	}
	d, err := s.directory(a.ctx)
	if err != nil {
		return err
	}
	linked, err := s.Invite(a.ctx, d, who, once)
	if err != nil {
		return err
	}
	j := invitationJSON{Name: who.Name, Role: who.Role}
	if !linked {
		a.Done("%s is %s, and keeps any other role. No link is needed, because %[1]s has joined before.", who.Name, hosting.Position(who.Role, d.Place))
		a.Next("aergo access %s", who.Name)
		return a.document(j)
	}
	a.invitee = invitee{Invited: who, ledger: d.Ledger(), account: keys.Account(once)}
	j.Link, j.Expires = s.link(s.Owner, once), expires
	a.Done("Send this to %s, who becomes %s. It is valid once, until %s.", who.Name, hosting.Position(who.Role, d.Place), a.Date(expires))
	a.Say("  aergo join %s", j.Link)
	a.Say("  The link also opens in a browser. Whoever has it can join as %s, so send it privately.", who.Name)
	return a.document(j)
}
