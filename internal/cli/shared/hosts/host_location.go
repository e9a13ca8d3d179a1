package hosts

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// NoteLocation says once where the ledger is now, if its host has reported a rename or a move. address is the one that was used.
func NoteLocation(a *command.Context, from repo.Source, address string) {
	server, isServer := from.(*sync.Client)
	if !isServer || server.Location() == "" || a.Recovery.HasNotedLocation {
		return
	}
	at, err := places.HostPlaceAt(address)
	if err != nil { // the address was not that of a host
		return
	}
	a.Recovery.HasNotedLocation = true

	now, what := server.Location(), "has moved to another host, and this one no longer makes its blocks"
	if !strings.Contains(now, "://") {
		at.Owner, at.Name, _ = strings.Cut(now, "/")
		now, what = at.Address().String(), "was renamed to "+now
	}
	a.Note("This ledger %s. To use its new address: aergo remote set-url origin %s", human.Clean(what), human.ShellWord(human.Clean(now)))
	if strings.Contains(server.Location(), "://") {
		a.Note("  Then: aergo pull")
	}
}

// followRename gives a session about the ledger of the current folder that ledger's present name. If the user has typed a name that
// another ledger has taken since they last used it, it fails once.
func followRename(a *command.Context, s *HostSession) error {
	asked := s.Path()
	isPinned := s.Known.Seen[asked].Ledger == s.Ledger.String()
	if s.Name == "" || s.Ledger.IsZero() || !s.IsOrigin && !isPinned {
		return nil
	}
	now := s.Locate(a.Ctx, asked, s.Ledger)
	if now == asked {
		return nil
	}

	if isPinned {
		s.Known.Remember(now, s.Known.Seen[asked])
		delete(s.Known.Seen, asked)
	}
	if s.IsOrigin {
		_, s.Name, _ = strings.Cut(now, "/")
		return nil
	}
	isReused := s.Locate(a.Ctx, asked, objectstore.Hash{}) == asked
	if isReused {
		return fault.New(fault.StateConflict, "If you mean the ledger that you know, use its new name. If you mean the other one, repeat the command.",
			"%s was renamed to %s, and another ledger has its old name", asked, now)
	}
	a.Note("%s was renamed to %s.", asked, human.Clean(now))
	return nil
}

// TellFormerHost lets the host at which a ledger was before tell its readers the new address.
func TellFormerHost(a *command.Context, former string, now places.HostPlace) {
	at, isHosted, err := places.KnownHosts(a).Parse(former)
	if err != nil || !isHosted || at.Name == "" {
		return
	}
	at.Ledger, at.IsOrigin = now.Ledger, true
	err = WithHost(a, at, func(s HostSession) error {
		if s.Host.URL == now.Host.URL && s.Path() == now.Path() { // it was only renamed
			return nil
		}
		_, err := hosting.OpMoved.Do(a.Ctx, s.Client, hosting.Moved{Place: s.Path(), Address: now.Address().String()})
		return err
	})
	if err != nil {
		a.Warn("The former host cannot tell others the new address, so tell them yourself: %s", human.CleanLines(err.Error()))
	}
}
