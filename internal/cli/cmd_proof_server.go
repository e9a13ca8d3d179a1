package cli

import (
	"net/url"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/apiclient"
	"github.com/aergo-git/aergo-git/repo"
)

// A fetchFunc gets the proof that a command line asks for from a server.
type fetchFunc func(a *app, c *ucli.Context, client *apiclient.Client, options url.Values) (apiclient.Proof, error)

// hereOrOnServer returns an action that runs here, or with --server fetches the proof.
func hereOrOnServer(a *app, here func(*app, *ucli.Context, *repo.Repository) error, fetch fetchFunc) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		if !c.IsSet("server") {
			return a.inRepo(here)(c)
		}
		client, err := a.connectToRead(c)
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

func fetchRow(a *app, c *ucli.Context, client *apiclient.Client, options url.Values) (apiclient.Proof, error) {
	return client.ProveRow(a.ctx, c.String("at"), c.Args().First(), c.Args().Tail(), options)
}

func fetchTransaction(a *app, c *ucli.Context, client *apiclient.Client, options url.Values) (apiclient.Proof, error) {
	return client.ProveTransaction(a.ctx, c.Args().First(), options)
}
