package remote

import (
	"crypto"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

// admitHost lets the host to which an admin has pushed a private ledger fetch it from other hosts. It does nothing for any other push,
// and for a host that replicates with nobody.
func admitHost(a *command.Context, r *repo.Repository, key crypto.Signer, to repo.Target, conn counterpart) error {
	l := r.Ledger()
	state, err := l.DD().Head()
	if err != nil {
		return err
	}
	admins, err := state.Admins()
	if err != nil || state.Public() || !slices.Contains(admins, a.Account()) {
		return err
	}
	hostKey, err := replicatorAt(a, conn.address, key)
	if err != nil || hostKey == nil {
		return err
	}
	descriptor, err := sign.KeyDescriptor(hostKey)
	if err != nil {
		return err
	}
	list, err := change.KnownAs(l, descriptor.Bytes(), dd.HostName)
	if err != nil || len(list) == 0 {
		return err
	}

	a.Held = new([]any) // the push has printed its record
	defer func() { a.Held = nil }()
	waits, err := rights.Changes(a, r, list)
	if err != nil || waits {
		return err
	}
	if _, err := r.PushRequests(a.Ctx, key, to, nil, repo.FetchOptions{Remote: conn.remote()}); err != nil {
		return err
	}
	a.Unpushed = a.Unpushed && !conn.isOrigin
	name := l.Called(keys.Account(keys.Public(hostKey)))
	a.Done("The host is admitted as %s, and gets new blocks from the other hosts. To end that: aergo revoke machine --from %[1]s", name)
	return nil
}

// replicatorAt returns the public key with which the host at the address of a ledger replicates, or nil if it does not.
func replicatorAt(a *command.Context, address string, key crypto.Signer) (hostKey []byte, err error) {
	host := client.Host{Ledger: a.Repo.Ledger(), Address: address, Key: key}
	err = host.Ask(func(c *hosting.Client, place string) (err error) {
		hostKey, err = hosting.OpReplicator.Do(a.Ctx, c, place)
		return err
	})
	lacksOperation := fault.Is(err, fault.InvalidArgument) || fault.Is(err, fault.NotHosted) // the server is older, or is no host
	if lacksOperation || errors.Is(err, client.ErrCannotAsk) {
		return nil, nil
	}
	return hostKey, err
}
