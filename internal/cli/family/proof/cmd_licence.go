package proof

import (
	"encoding/hex"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/shared/linking"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger/proof"
)

func LicenceCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "licence", Usage: "check a licence from a market contract offline", Category: "trust",
		Subcommands: []*cmdline.Command{
			{Name: "answer", Usage: "sign a challenge as the holder of a licence", ArgsUsage: "FILE CHALLENGE", Action: a.Action(licenceAnswer)},
			{
				Name: "check", Usage: "check a licence file, and its holder's response to a challenge", ArgsUsage: "FILE CHALLENGE ANSWER", Action: a.Action(licenceCheck),
				Flags: []ucli.Flag{
					&ucli.StringFlag{Name: "ledger", Usage: "the licence must belong to ledger `ID`"},
					&ucli.StringFlag{Name: "offer", Usage: "the licence must be for offer `ID`"},
					&ucli.StringFlag{Name: "contract", Usage: "the market is contract `NAME` (default: market)"},
					&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "the market is on branch `B` (default: main)"},
				},
				Description: `Checks that somebody holds a licence. FILE proves the table row that records the licence, and is
made with aergo proof row market.licence ID -o FILE. CHALLENGE is a fresh random text of at least 16
characters. ANSWER is the holder's output of aergo licence answer for that challenge. A proof is
accepted for 30 days, because it cannot show later refunds.`,
			},
		},
	}
}

func licenceAnswer(a *command.Context, c *ucli.Context) error {
	file, err := a.ReadText(c.Args().First(), linking.MaxProofFile)
	if err != nil {
		return err
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	answer, err := proof.AnswerChallenge([]byte(file), []byte(c.Args().Get(1)), key)
	if err != nil {
		return err
	}
	a.Say("%x", answer)
	return a.Document(map[string]any{"answer": hex.EncodeToString(answer)})
}

func licenceCheck(a *command.Context, c *ucli.Context) error {
	ledger, err := flags.Ledger(c)
	if err != nil {
		return err
	}
	if ledger.IsZero() || c.String("offer") == "" {
		return fault.New(fault.InvalidArgument, "aergo licence check FILE CHALLENGE ANSWER --ledger ID --offer ID", "--ledger and --offer are needed, because anybody can issue licences in their own ledger or for their own offer")
	}
	file, err := a.ReadText(c.Args().First(), linking.MaxProofFile)
	if err != nil {
		return err
	}
	answer, err := hex.DecodeString(c.Args().Get(2))
	if err != nil {
		return fault.New(fault.InvalidFlagValue, "aergo licence answer FILE CHALLENGE prints the response.", "ANSWER must consist of hexadecimal digits")
	}
	terms := proof.Terms{Ledger: ledger, Offer: c.String("offer"), Contract: c.String("contract"), Branch: c.String("branch")}
	l, err := proof.CheckLicence([]byte(file), []byte(c.Args().Get(1)), answer, terms, time.Now())
	if err != nil {
		return err
	}
	a.Done("Licence %s for %s: %s of %s, until %s. This file is valid until %s.", human.Clean(l.ID), human.Clean(l.Offer), human.Plural(int(l.Seats), "seat"), human.ShortAccount(l.Holder), a.Date(l.Until), a.Date(l.Renew))
	return a.Document(map[string]any{"licence": l.ID, "offer": l.Offer, "holder": l.Holder, "seats": l.Seats, "until": jsonview.Time(l.Until), "renew": jsonview.Time(l.Renew)})
}
