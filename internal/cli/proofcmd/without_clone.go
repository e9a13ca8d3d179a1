package proofcmd

import (
	"net/url"
	"strconv"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/repo"
)

// hereOrOnServer returns an action that runs here, or with --server fetches a proof of this kind.
func (e Env) hereOrOnServer(here func(*ucli.Context, *repo.Repository) error, kind string) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		if !c.IsSet("server") {
			return e.InRepo(here)(c)
		}
		client, err := e.Connect(c)
		if err != nil {
			return err
		}
		defer client.Close()
		query := url.Values{"key": c.Args().Tail(), "full": {strconv.FormatBool(c.Bool("full"))}}
		if c.IsSet("at") {
			query.Set("at", c.String("at"))
		}
		if c.Bool("link") {
			query.Set("link", "true")
		}
		data, report, err := client.Proof(e.Ctx, kind, c.Args().First(), query)
		if err != nil {
			return err
		}
		return e.writeProof(report.Ledger, data, subject(report))
	}
}

// subject names what a proof is about. A dishonest server could prove something other than what it was asked for.
func subject(p proof.Report) string {
	row := "row " + p.Contract + "." + p.Table + " " + strings.Join(slicesx.Map(p.Key, human.Cell), " ")
	switch p.Kind {
	case "transaction":
		return "transaction " + p.Transaction.Short()
	case "consistency":
		return "the history since " + p.Block.Short()
	case "absent":
		return "the absence of " + row
	}
	return row
}
