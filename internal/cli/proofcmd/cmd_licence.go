package proofcmd

import (
	"encoding/hex"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger/proof"
)

// LicenceCommand returns aergo licence.
func (e Env) LicenceCommand() *ucli.Command {
	return &ucli.Command{
		Name: "licence", Usage: "check a licence from a market contract offline", Category: "trust",
		Subcommands: []*ucli.Command{
			{Name: "answer", Usage: "sign a challenge as the holder of a licence", ArgsUsage: "FILE CHALLENGE", Action: e.licenceAnswer},
			{
				Name: "check", Usage: "check a licence file, and its holder's response to a challenge", ArgsUsage: "FILE CHALLENGE ANSWER", Action: e.licenceCheck,
				Flags: []ucli.Flag{
					&ucli.StringFlag{Name: "ledger", Usage: "the licence must belong to ledger `ID`"},
					&ucli.StringFlag{Name: "offer", Usage: "the licence must be for offer `ID`"},
					&ucli.StringFlag{Name: "contract", Usage: "the market is contract `NAME` (default: market)"},
					&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "the market is on branch `B` (default: main)"},
				},
			},
		},
	}
}

func (e Env) licenceAnswer(c *ucli.Context) error {
	file, err := e.ReadText(c.Args().First(), MaxFile)
	if err != nil {
		return err
	}
	key, err := e.Key()
	if err != nil {
		return err
	}
	answer, err := proof.AnswerChallenge([]byte(file), []byte(c.Args().Get(1)), key)
	if err != nil {
		return err
	}
	e.Say("%x", answer)
	return e.Document(map[string]any{"answer": hex.EncodeToString(answer)})
}

func (e Env) licenceCheck(c *ucli.Context) error {
	ledger, err := flags.Ledger(c)
	if err != nil {
		return err
	}
	if ledger.IsZero() || c.String("offer") == "" {
		return fault.New(fault.InvalidArgument, "aergo licence check FILE CHALLENGE ANSWER --ledger ID --offer ID", "--ledger and --offer are needed, because anybody can issue licences in their own ledger or for their own offer")
	}
	file, err := e.ReadText(c.Args().First(), MaxFile)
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
	e.Done("Licence %s for %s: %s of %s, until %s. This file is valid until %s.", human.Clean(l.ID), human.Clean(l.Offer), human.Plural(int(l.Seats), "seat"), human.ShortAccount(l.Holder), e.Date(l.Until), e.Date(l.Renew))
	return e.Document(map[string]any{"licence": l.ID, "offer": l.Offer, "holder": l.Holder, "seats": l.Seats, "until": jsonview.Time(l.Until), "renew": jsonview.Time(l.Renew)})
}
