package proof

import (
	"net/url"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/apiclient"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/repo"
)

// A fetchFunc gets the proof that a command line asks for from a server.
type fetchFunc func(a *command.Context, c *ucli.Context, client *apiclient.Client, options url.Values) (apiclient.Proof, error)

// hereOrOnServer returns an action that runs here, or with --server fetches the proof.
func hereOrOnServer(a *command.Context, here func(*command.Context, *ucli.Context, *repo.Repository) error, fetch fetchFunc) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		if !c.IsSet("server") {
			return a.InRepo(here)(c)
		}
		client, err := signing.ConnectToRead(a, c)
		if err != nil {
			return err
		}
		defer client.Close()
		options := url.Values{}
		for _, flag := range []string{"full", "link"} {
			if c.Bool(flag) {
				options.Set(flag, "true")
			}
		}
		p, err := fetch(a, c, client, options)
		if err != nil {
			return err
		}
		return writeProof(a, p.Ledger, p.Data, p.Subject())
	}
}

func fetchRow(a *command.Context, c *ucli.Context, client *apiclient.Client, options url.Values) (apiclient.Proof, error) {
	return client.ProveRow(a.Ctx, c.String("at"), c.Args().First(), c.Args().Tail(), options)
}

func fetchTransaction(a *command.Context, c *ucli.Context, client *apiclient.Client, options url.Values) (apiclient.Proof, error) {
	return client.ProveTransaction(a.Ctx, c.Args().First(), options)
}
