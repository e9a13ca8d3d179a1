package hosts

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/peers/gossip"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// JoinedJSON is the result of joining a host.
type JoinedJSON struct {
	Host  string  `json:"host"`
	Owner string  `json:"owner"`
	Name  string  `json:"name"`
	Role  dd.Role `json:"role,omitempty"`
	Clone string  `json:"clone,omitempty"`
}

// Join accepts the invitation of a link, unless check fails. adminName is the user's name if they become the first admin of the host.
// next is the command with which to go on.
func Join(a *command.Context, text, adminName string, check func(hosting.Invitation) error) (j JoinedJSON, next string, err error) {
	link, err := hosting.ParseLink(text)
	if err != nil {
		return j, "", err
	}
	key, err := a.KeyOrNew()
	if err != nil {
		return j, "", err
	}
	err = withHostAs(a, key, places.HostPlace{Host: link.Host}, func(s HostSession) error {
		i, err := s.Invitation(a.Ctx, link.Owner, link.Key)
		if err != nil {
			return err
		}
		if err := check(i); err != nil {
			return err
		}
		if i.IsToSingle() {
			s.Client = s.AsSingle()
		}
		if i, err = s.Join(a.Ctx, i, link.Key, adminName); err != nil {
			return err
		}
		joinTeamAccounts(a, s, i)

		name := human.Clean(i.Name)
		j, next = JoinedJSON{Host: s.Host.URL, Owner: i.Owner, Name: i.Name, Role: i.Role}, "aergo db list"
		switch {
		case len(i.Steps) == 0:
			a.Done("You are %s, the first admin of %s.", name, j.Host)
			next = fmt.Sprintf("in the folder of a ledger: aergo publish %s/%s/NAME", j.Host, name)
		case i.Role == "":
			a.Done("This device signs for %s on %s.", cmp.Or(name, "you"), j.Host)
		default:
			a.Done("You are %s, %s.", name, human.Clean(hosting.Position(i.Role, i.Steps[0].Place)))
		}
		if i.Ledger() != "" {
			j.Clone = j.Host + "/" + i.Ledger()
			if i.IsToSingle() { // the user's list of hosts does not have its ids
				j.Clone = sync.Address{URL: j.Clone, Ledger: i.Steps[0].Ledger(), Server: s.Host.Server}.String()
			}
			next = "aergo clone " + human.ShellWord(human.Clean(j.Clone))
			if i.Role == dd.Caller || joinRestricted(a, s, j.Host+"/"+i.Ledger()) {
				next = "aergo call CONTRACT.ACTION --server " + human.ShellWord(human.Clean(j.Clone))
				if i.Role == dd.Reader {
					next = `aergo query "SELECT …" --server ` + human.ShellWord(human.Clean(j.Clone))
				}
			}
		}
		return nil
	})
	return j, next, err
}

// joinRestricted reports whether read rules keep the user from cloning a ledger. It asks for no files, which needs the same right.
func joinRestricted(a *command.Context, s HostSession, ledgerURL string) bool {
	conn := &sync.Client{Address: sync.Address{URL: ledgerURL, Server: s.Host.Server}, Key: s.Key}
	defer conn.Close()
	err := conn.Files(a.Ctx, nil, func(objectstore.Kind, []byte) error { return nil })
	return fault.Is(err, fault.Restricted) // aergo clone reports any other error
}

// PeerMark separates the link of an invitation from the gossip key and address that a new peer needs too.
const PeerMark = "+"

// CutPeers splits the source of a clone into the link of an invitation and the way to the other peers. That is nil for any other source.
func CutPeers(source string) (rest string, peers *gossip.Invitation, err error) {
	at, fragment, _ := strings.Cut(source, "#")
	secret, text, hasPeers := strings.Cut(fragment, PeerMark)
	if !places.IsInvitation(source) || !hasPeers {
		return source, nil, nil
	}
	invitation, err := gossip.ParseInvitation(text)
	return at + "#" + secret, &invitation, err
}

// JoinPeers stores in a new clone the settings with which aergo serve finds the other peers.
func JoinPeers(dir string, peers gossip.Invitation) error {
	set, err := daemon.ReadSettings(dir)
	if err != nil {
		return err
	}
	set.Serve.GossipKey, set.Serve.Join = metadir.Path(dir, "gossip.key"), peers.Address
	if _, err := gossip.WriteKey(set.Serve.GossipKey, peers.Key); err != nil {
		return err
	}
	if err := atomicfile.Replace(daemon.SettingsFile(dir), []byte(set.Text()), 0o644); err != nil {
		return fmt.Errorf("storing the address of the other peers: %w", err)
	}
	return nil
}

// joinTeamAccounts lets the key that has just joined sign for the team, wherever it is an admin's.
func joinTeamAccounts(a *command.Context, s HostSession, i hosting.Invitation) {
	var failed error
	for _, place := range i.AdminPlaces() {
		failed = errors.Join(failed, s.FollowAdmins(a.Ctx, place))
	}
	WarnOfTeamKeys(a, failed)
}

// WarnOfTeamKeys records an error after which the command must still make its own change.
func WarnOfTeamKeys(a *command.Context, err error) {
	if err != nil {
		a.LeftUndone("The keys that sign for the team are not those of the admins yet: %s", human.CleanLines(err.Error()))
	}
}
