package data

import (
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/internal/cli/apiclient"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// nameToDeploy returns the personal form of a name if the user can deploy only under that.
func nameToDeploy(a *command.Context, r *repo.Repository, branch, name string) (string, error) {
	account := a.Account()
	isLimited, err := r.Ledger().DeploysOnlyPersonal(account, branch)
	if err != nil || !isLimited {
		return name, err
	}
	return personal.Name(account, name), nil
}

// checkDeployOnServer refuses the forms of deploy that need a clone, if --server is given.
func checkDeployOnServer(a *command.Context, c *ucli.Context) error {
	if !c.IsSet("server") {
		return nil
	}
	if a.Request != nil {
		return fault.New(fault.UnknownFlag, "aergo deploy FILE.sql --server ADDRESS", "a request needs a clone")
	}
	if isSolidity(c.Args().First()) {
		return fault.New(fault.UnknownFlag, "Deploy it in a clone.", "a Solidity contract cannot be deployed with --server")
	}
	for _, name := range []string{"branch", "replaces", "dry-run"} {
		if c.IsSet(name) {
			return fault.New(fault.UnknownFlag, "Leave out one of them.", "--%s needs a clone, so it cannot be used with --server", name)
		}
	}
	return nil
}

// deployOnServer deploys a personal contract without a clone.
func deployOnServer(a *command.Context, c *ucli.Context, name, file string) error {
	client, err := signing.ConnectToServer(a, c, a.Key)
	if err != nil {
		return err
	}
	defer client.Close()
	a.OnServer = client.Account()

	name = personal.Name(client.Account(), name)
	source, modules, err := a.ReadContract(name, file)
	if err != nil {
		return err
	}
	with := repo.DeployOptions{
		Modules: modules,
		Origin:  c.String("origin"),
	}
	deploy, err := client.PlanDeploy(a.Ctx, name, source, with)
	if err != nil {
		return err
	}
	if deploy.IsUnchanged {
		return sayNothingToDeploy(a, name, deploy.Version)
	}

	a.Say("%s", strings.TrimSpace(human.CleanLines(deploy.Plan.String())))
	if err := deploy.Plan.Forbidden(); err != nil {
		return err
	}
	server := human.ShellWord(c.String("server"))
	if err := confirmDeploy(a, deploy.Plan, "aergo deploy "+human.ShellWord(file)+" --name "+name+" --server "+server+" --yes"); err != nil {
		return err
	}
	receipt, err := client.Deploy(a.Ctx, deploy, a.Message)
	if err != nil {
		return err
	}

	if err := a.Document(deployReceipt{receipt, name}); err != nil {
		return err
	}
	if err := receipt.Err(); err != nil {
		return err
	}
	if receipt.Waiting {
		a.LeftUndone("%s is not deployed yet. It waits on the server for the producer of main.", name)
		return nil
	}
	fee := signing.FeeText(sqlcontract.Receipt{
		Fee:   receipt.Fee,
		Payer: receipt.Payer,
	})
	a.Done("Deployed %s@%d in block %.7s%s.", name, deploy.Version, human.Clean(receipt.Block), human.Clean(fee))
	a.Next("aergo call %s --server %s", name, server)
	return nil
}

// deployReceipt is the JSON result of a deploy without a clone.
type deployReceipt struct {
	apiclient.Receipt
	Contract string `json:"contract"`
}
