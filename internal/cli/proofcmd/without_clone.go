package proofcmd

import (
	"net/url"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/apiclient"
	"github.com/aergo-git/aergo-git/repo"
)

// A fetchFunc gets the proof that a command line asks for from a server.
type fetchFunc func(c *ucli.Context, client *apiclient.Client, options url.Values) (apiclient.Proof, error)

// hereOrOnServer returns an action that runs here, or with --server fetches the proof.
func (e Env) hereOrOnServer(here func(*ucli.Context, *repo.Repository) error, fetch fetchFunc) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		if !c.IsSet("server") {
			return e.InRepo(here)(c)
		}
		client, err := e.Connect(c)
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
		p, err := fetch(c, client, options)
		if err != nil {
			return err
		}
		return e.writeProof(p.Ledger, p.Data, p.Subject())
	}
}

func (e Env) fetchRow(c *ucli.Context, client *apiclient.Client, options url.Values) (apiclient.Proof, error) {
	return client.ProveRow(e.Ctx, c.String("at"), c.Args().First(), c.Args().Tail(), options)
}

func (e Env) fetchTransaction(c *ucli.Context, client *apiclient.Client, options url.Values) (apiclient.Proof, error) {
	return client.ProveTransaction(e.Ctx, c.Args().First(), options)
}
