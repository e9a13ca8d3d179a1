package data

import (
	"fmt"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

func ContractCommand(a *command.Context) *cmdline.Command {
	at := &ucli.StringFlag{Name: "at", Usage: "read the contract at revision `REV`"}
	return &cmdline.Command{
		Name: "contract", Usage: "list, show, create and format contracts", Category: "work",
		Subcommands: []*cmdline.Command{
			{
				Name: "list", Usage: "list the deployed contracts", Action: a.InRepo(contractList), ShowsWaiting: true,
				Flags: []ucli.Flag{at, &ucli.BoolFlag{Name: "all", Aliases: []string{"a"}, Usage: "list earlier versions too"}},
			},
			contractNewCommand(a),
			contractGetCommand(a),
			contractFmtCommand(a),
			{
				Name: "show", Usage: "print a contract's source", ArgsUsage: "NAME[@VERSION]", Flags: []ucli.Flag{at}, Action: a.InRepo(contractShow), ShowsWaiting: true,
				Completes: cmdline.Contracts,
			},
			contractDiffCommand(a),
			{
				Name: "abi", Usage: "describe its actions and tables in JSON", ArgsUsage: "NAME[@VERSION]", Flags: []ucli.Flag{at}, Action: a.InRepo(contractABI), ShowsWaiting: true,
				Completes: cmdline.Contracts,
			},
		},
	}
}

func contractList(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	contracts, err := r.Ledger().Contracts(c.String("at"))
	if err != nil {
		return err
	}
	if c.Bool("all") {
		if contracts, err = versions(r, c.String("at"), contracts); err != nil {
			return err
		}
	}
	list := []jsonview.Contract{}
	var lines [][]string
	for _, k := range contracts {
		list = append(list, jsonview.ContractOf(k))
		lines = append(lines, []string{command.NameVersion(k), a.Date(k.Created), "owner " + a.Who(k.Owner), k.Code.Short()})
	}
	if len(lines) == 0 {
		a.Say("No contract is deployed yet.")
		a.Next("aergo contract new NAME · aergo deploy FILE.sql")
	}
	a.Columns(lines)
	return a.Document(list)
}

// versions lists every version of the given contracts, newest first.
func versions(r *repo.Repository, rev string, newest []ledger.ContractInfo) ([]ledger.ContractInfo, error) {
	var list []ledger.ContractInfo
	for _, k := range newest {
		list = append(list, k)
		for v := k.Version - 1; v > 0; v-- {
			_, info, err := r.Ledger().Contract(rev, fmt.Sprintf("%s@%d", k.Name, v))
			if err != nil {
				return nil, err
			}
			list = append(list, info)
		}
	}
	return list, nil
}

func contractShow(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	k, err := a.Contract(r, c.String("at"), c.Args().First())
	if err != nil {
		return err
	}
	_, info, err := r.Ledger().Contract(c.String("at"), c.Args().First())
	if err != nil {
		return err
	}
	if a.JSON {
		return a.Emit(struct {
			jsonview.Contract
			Source string `json:"source"`
		}{jsonview.ContractOf(info), k.Source})
	}
	source := k.Source
	if a.OutTerminal {
		source = human.CleanLines(source)
	}
	if _, err = a.Out.WriteString(source); err == nil && info.Origin != "" {
		err = a.Out.Flush()
		a.Note("%s@%d came from %s", info.Name, info.Version, human.Clean(info.Origin))
	}
	return err
}

func contractABI(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	k, err := a.Contract(r, c.String("at"), c.Args().First())
	if err != nil {
		return err
	}
	return a.Emit(k.ABI())
}
