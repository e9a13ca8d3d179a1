package aergo

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// setRemote prepares the connection to an address. It does not use the network.
func (s *shared) setRemote(address string) error {
	const example = `Set Options.Remote to the URL of a DB.Handler, such as "https://office.example/ledger".`
	if !strings.Contains(address, "://") {
		return fault.New(fault.InvalidValue, example, "the remote %q is not the address of a server", address)
	}
	at, err := sync.ParseAddress(address)
	if err != nil {
		return fault.New(fault.InvalidValue, example, "%w", err)
	}
	s.remote = &sync.Client{Address: at, Key: s.options.Key, HTTP: s.options.HTTPClient}
	return nil
}

// adoptRemote makes Options.Remote the origin of a folder that has none, or else takes the folder's origin as the remote.
func (s *shared) adoptRemote() error {
	if s.remote == nil {
		return s.takeOrigin()
	}

	named, own := s.remote.Address.Ledger, s.repo.Ledger().ID()
	if !named.IsZero() && named != own {
		return fault.New(fault.VerificationFailed, "Clone into another folder.", "Options.Remote names ledger %s, but the folder has ledger %s", named, own)
	}
	if s.repo.Dir() == "" || s.repo.Ledger().Store().Writable() != nil {
		return nil
	}
	_, err := client.RememberOrigin(s.repo, s.remote.Address.String())
	return err
}

// takeOrigin makes the folder's origin the remote. If that is no server, only the methods that need one fail.
func (s *shared) takeOrigin() error {
	s.noRemote = fault.New(fault.NoRemote, "Set Options.Remote.", "this DB has no remote")
	origin, err := client.OriginOf(s.repo)
	if err != nil || origin == "" {
		return err
	}
	s.noRemote = s.setRemote(origin)
	return nil
}

func (s *shared) closeRemote() {
	if s.remote != nil {
		s.remote.Close()
	}
}

func (s *shared) fetchOptions() repo.FetchOptions {
	return repo.FetchOptions{Remote: tracking.SourceOf(s.remote.Address.URL), GiveBack: true}
}

func (s *shared) cloneOptions() repo.FetchOptions {
	return repo.FetchOptions{Remote: s.fetchOptions().Remote}
}

// sending returns the view through which merges and grants reach the remote at once.
func (s *shared) sending() *repo.Repository {
	if s.remote == nil {
		return s.repo
	}
	use := func(fn func(repo.Target, repo.FetchOptions) error) error { return fn(s.remote, s.fetchOptions()) }
	return s.repo.Via(repo.Origin{Use: use, Always: true, MayShareKey: true})
}
