package sending

import (
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/client"
)

// OriginHost returns the host of the open ledger.
func OriginHost(a *command.Context) (client.Host, error) {
	origin, err := places.RemoteOr(a, "")
	if err != nil {
		return client.Host{}, err
	}
	key, err := a.Reader()
	return client.Host{Ledger: a.Repo.Ledger(), Address: origin, Key: key}, err
}
