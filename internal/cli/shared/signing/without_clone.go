package signing

import (
	"crypto"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/apiclient"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/sync"
)

// ServerFlag returns the flag --server.
func ServerFlag() ucli.Flag {
	return &ucli.StringFlag{Name: "server", Usage: "work without a clone, on the ledger at `ADDRESS`"}
}

// ConnectToServer opens the ledger of --server.
func ConnectToServer(a *command.Context, c *ucli.Context, openKey func() (crypto.Signer, error)) (*apiclient.Client, error) {
	given := c.String("server")
	if at, hosted, err := places.OnHost(a, given); err != nil {
		return nil, err
	} else if hosted {
		given = at.Address().String()
	}
	address, err := sync.ParseAddress(given)
	if err != nil {
		return nil, err
	}
	key, err := openKey()
	if err != nil {
		return nil, err
	}
	return apiclient.Connect(a.Ctx, address, key)
}

// ConnectToRead is [ConnectToServer] with the key that reads.
func ConnectToRead(a *command.Context, c *ucli.Context) (*apiclient.Client, error) {
	return ConnectToServer(a, c, a.Reader)
}
