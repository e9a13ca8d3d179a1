package access

import (
	"crypto/ed25519"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

func InviteCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "invite", Usage: "invite a person to a hosted ledger or an organisation, or as a peer", ArgsUsage: "NAME", Category: "trust", Action: func(c *ucli.Context) error { return invite(a, c) },
		UpdatesTeam: true,
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "role", Value: string(dd.Reader), Usage: "give the role `R`: reader (default), writer, editor, producer or admin"},
			&ucli.StringFlag{Name: "expires", Value: "7d", Usage: "the link expires after `TIME`, such as 12h or 7d (default)"},
			&ucli.BoolFlag{Name: "same-person", Usage: "give back the account that has NAME, after a removal or the loss of all devices"},
			&ucli.BoolFlag{Name: "peer", Usage: "invite to the ledger that aergo serve has open here, and to the gossip of its peers"},
			hosts.OnFlag("HOST/OWNER[/NAME]"),
		},
		RunsLocally: func(c *ucli.Context) bool { return !c.Bool("peer") }, Rights: places.Connects,
		Description: `Prints a link that admits one person, under NAME. Somebody who has joined the organisation before
gets the role at once. A second invitation for a name replaces the first, and aergo remove NAME
withdraws it. Outside of a ledger, the person joins only your organisation.

A reader reads. A writer also calls actions, proposes any change on a branch of their own, and
approves. An editor is a writer who also edits the rows of the team's tables. A producer is a writer
who also merges. An admin also invites and removes people.

The name of somebody who has left is refused, because their account still has their rows and
history. With --same-person the link gives that account back, and the command lists what it holds.
If the person is still a member, their devices stop signing at once, and they keep their roles.`,
	}
}

func invite(a *command.Context, c *ucli.Context) error {
	if c.Bool("peer") {
		return invitePeer(a, c)
	}
	return hosts.ChangingOrg(a, runInvite)(c)
}

// invitedPerson reads the name, the role and the expiry of an invitation from the command line.
func invitedPerson(c *ucli.Context, now time.Time) (who hosting.Invited, err error) {
	expires, err := flags.Expiry(c, now)
	if err != nil {
		return who, err
	}
	who = hosting.Invited{Name: c.Args().First(), Role: dd.Role(c.String("role")), Expires: expires}
	if err := hosting.CheckRole(who.Role); err != nil {
		return who, err
	}
	if err := dd.CheckIdentityName(who.Name); err != nil {
		return who, err
	}
	if expires.IsZero() || expires.Sub(now) > hosting.MaxLife {
		return who, fault.New(fault.InvalidFlagValue, "--expires 30d", "an invitation is valid for at most 30 days")
	}
	return who, nil
}

func runInvite(a *command.Context, c *ucli.Context, s hosts.HostSession) error {
	who, err := invitedPerson(c, s.Now)
	if err != nil {
		return err
	}
	if s.Name == "" && c.IsSet("role") && who.Role != dd.Admin {
		return fault.New(fault.InvalidArgument, "Run the command in a ledger that you have published, or add --on HOST/OWNER/NAME. Without --role, the person joins only the organisation "+s.Owner+".",
			"the role %s needs a ledger", who.Role)
	}

	_, once, err := ed25519.GenerateKey(nil)
	if err != nil {
		return err
	}
	d, err := s.OwnDirectory(a.Ctx)
	if err != nil {
		return err
	}
	if c.Bool("same-person") {
		if !c.IsSet("role") {
			who.Role = ""
		}
		return inviteAgain(a, s, d, who, once)
	}

	linked, err := s.Invite(a.Ctx, d, who, once)
	if err != nil {
		return err
	}
	if linked {
		return printInvitation(a, s, d, who, once)
	}
	a.Done("%s is %s, and keeps any other role. No link is needed, because %[1]s has joined before.", who.Name, hosting.Position(who.Role, d.Place))
	if hosting.IsOrg(d.Place) {
		a.Next("aergo access %s", who.Name)
	} else {
		a.Next("aergo access %s · to take a role away: aergo revoke ROLE --from %[1]s", who.Name)
	}
	return a.Document(hosts.InvitationJSON{Name: who.Name, Role: who.Role})
}

// inviteAgain gives a person their account back, and lists what comes with it.
func inviteAgain(a *command.Context, s hosts.HostSession, d *hosting.Directory, who hosting.Invited, once ed25519.PrivateKey) error {
	held, err := s.Access(a.Ctx, s.Owner, who.Name)
	if err != nil {
		return err
	}
	if who.Role, err = s.InviteAgain(a.Ctx, d, who, once); err != nil {
		return err
	}

	a.Say("The link gives back the account of %s, with its rows and history. Only the device that opens the link will sign for it.", who.Name)
	for _, access := range held {
		access.Devices, access.Invited = nil, nil
		sayAccessIn(a, access)
	}
	return printInvitation(a, s, d, who, once)
}

// warnInviter warns if a ledger has too few admins, or else its organisation. The removal of a founder needs those of both.
func warnInviter(a *command.Context, s hosts.HostSession, d *hosting.Directory) error {
	warning, err := hosting.FewAdminsWarning(d.State, d.Place)
	if err != nil {
		return err
	}
	if warning != "" || hosting.IsOrg(d.Place) {
		return hosts.WarnOfFewAdmins(a, d.State, d.Place)
	}

	org, err := s.Org(a.Ctx, s.Owner)
	if fault.Is(err, fault.PermissionDenied) { // the user is no member, or the owner is no organisation
		return nil
	}
	if err != nil { // the invitation exists, and its link must reach the user
		a.LeftUndone("The admins of %s could not be counted: %s", human.Clean(s.Owner), human.Clean(err.Error()))
		return nil
	}
	return hosts.WarnOfFewAdmins(a, org.State, org.Place)
}

func printInvitation(a *command.Context, s hosts.HostSession, d *hosting.Directory, who hosting.Invited, once ed25519.PrivateKey) error {
	j := hosts.InvitationJSON{Name: who.Name, Role: who.Role, Link: s.Link(s.Owner, once), Expires: who.Expires}
	a.Done("Send this to %s, who becomes %s. It is valid once, until %s.", who.Name, hosting.Position(who.Role, d.Place), a.Date(who.Expires))
	a.Say("  aergo join %s", j.Link)
	a.Say("  The link also opens in a browser. Whoever has it can join as %s, so send it privately.", who.Name)
	if who.Role != dd.Admin {
		if err := warnInviter(a, s, d); err != nil {
			return err
		}
	}
	return a.Document(j)
}
