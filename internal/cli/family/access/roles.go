package access

import (
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// roleFlags returns the flags of grant and revoke. who is the name of the one that names the account.
func roleFlags(who string) []ucli.Flag {
	return []ucli.Flag{
		&ucli.StringFlag{Name: "contract", Usage: "the role belongs to contract `C`"},
		&ucli.StringFlag{Name: who, Usage: "the account, key or contract `WHO`"},
		&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "with --contract: on branch `B`, not the current one; otherwise the branches, as a pattern"},
	}
}

func changeRole(a *command.Context, c *ucli.Context, verb, who string) error {
	form := verb + " ROLE [--contract C] --" + who + " WHO"
	role, contract, name, branch := strings.ToLower(c.Args().First()), c.String("contract"), c.String(who), c.String("branch")
	_, unknown := dd.ParseRole(role)
	directory := unknown == nil
	switch {
	case name == "":
		return fault.New(fault.InvalidArgument, "aergo "+form, "--%s WHO is missing", who)
	case c.Bool("only") && (c.IsSet("contract") || c.IsSet("branch") || a.Request != nil || name == anybody):
		return fault.New(fault.InvalidChoice, "aergo grant ROLE --to WHO --only", "--only sets the role of one account in the whole ledger, and cannot be requested")
	case name == anybody && role == string(dd.Caller):
		return changeOpening(a, verb == "grant", contract, branch)
	case role == deployer && contract == "":
		return changeOpenDeploys(a, verb == "grant", name, branch)
	case contract == "" && role == string(dd.Editor) && branch != "":
		return fault.New(fault.InvalidArgument, "Leave --branch out.", "the role editor is always for all branches")
	case contract == "" && role == string(dd.Editor):
		return changeDirectoryRole(a, c, verb, role, name)
	case contract == "" && !directory:
		return fault.New(fault.InvalidArgument, "aergo "+form,
			"%s is not a role on branches (reader, writer, editor, producer, admin, machine, registrar, caller); for a role of a contract add --contract", role)
	case contract != "" && slices.Contains([]dd.Role{dd.Reader, dd.Writer, dd.Producer}, dd.Role(role)):
		return roleOnBranchesError(role)
	case contract == "":
		return changeDirectoryRole(a, c, verb, role, name)
	}
	r, err := sending.OpenCurrent(a)
	if err != nil {
		return err
	}
	k, err := a.Contract(r, branch, contract)
	if err != nil {
		return err
	}
	account, err := holderOf(a, r, branch, name)
	if err != nil {
		return err
	}
	change := func() error { return changeContractRole(a, c, verb, who, k.Roles(), account) }
	if verb == "revoke" {
		return revoking(a, r, account, change)
	}
	return change()
}

func roleOnBranchesError(role string) error {
	return fault.New(fault.InvalidArgument, "Run the command without --contract.", "%s is a role on branches, not of a contract", role)
}

// changeTeamRole grants or revokes the role editor or admin of one of the team's contracts. isDone is false for any other role.
func changeTeamRole(a *command.Context, verb, branch, contract, role string, account objectstore.Account) (isDone bool, err error) {
	grants := verb == "grant"
	change, err := roles.TeamChange(sending.Ahead(a, a.Repo, branch).Ledger(), grants, branch, contract, role, account)
	switch {
	case fault.Is(err, fault.NoChange):
		a.Say("%s the role %s of %s. Nothing to do.", a.WhoDoes(account, "does not have"), role, contract)
		return true, a.Document(map[string]any{"unchanged": fault.Of(err).What})
	case err != nil:
		return true, err
	case change == nil && dd.Role(role) == dd.Admin:
		return true, roleOnBranchesError(role)
	case change == nil:
		return false, nil
	}

	onlyReads, err := roles.OnlyReads(a.Repo.Ledger(), account)
	if err != nil {
		return true, err
	}
	changes := []dd.Change{change}
	becomesWriter := grants && onlyReads // without that, the role of the contract would allow nothing
	if becomesWriter {
		changes = append(changes, dd.Grant{Role: dd.Writer, Pattern: "*", Account: account})
	}
	if done, err := rights.Changes(a, a.Repo, changes); done || err != nil {
		return true, err
	}
	has := map[string]string{"grant": "has", "revoke": "no longer has"}[verb]
	a.Done("%s the role %s of %s, on all branches.", a.WhoDoes(account, has), role, contract)
	if becomesWriter {
		a.Say("  This includes the role writer, which also allows proposing and approving changes.")
	}
	return true, a.Document(jsonview.RoleChange{Role: role, Account: string(account), Branches: "contract " + contract, Granted: grants})
}

// changeContractRole grants or revokes a role of a contract, which uses the given roles.
func changeContractRole(a *command.Context, c *ucli.Context, verb, who string, declared []string, account objectstore.Account) error {
	r := a.Repo
	role, contract, name, branch := strings.ToLower(c.Args().First()), c.String("contract"), c.String(who), c.String("branch")
	if isDone, err := changeTeamRole(a, verb, branch, contract, role, account); isDone {
		return err
	}
	held, err := roles.Holds(a.Ctx, sending.Ahead(a, r, branch), branch, contract, role, account)
	if err != nil {
		return err
	}
	if held == (verb == "grant") {
		has, already := "does not have", ""
		if held {
			has, already = "has", " already"
		}
		a.Say("%s the role %s of %s%s%s. Nothing to do.", a.WhoDoes(account, has), role, contract, already, signing.OnBranch(a, branch))
		return a.Document(jsonview.Result{Call: ledger.RoleContract + "." + verb, Status: sqlcontract.StatusOK.String(), Changes: []jsonview.Row{}})
	}
	if verb == "grant" && !slices.Contains(declared, role) {
		hint := "It has no roles."
		if len(declared) > 0 {
			hint = "Its roles: " + strings.Join(declared, ", ")
		}
		a.Note("Contract %s does not use the role %s. %s", contract, role, hint)
		a.Note("  So this grant allows nothing until a version of %s uses the role.", contract)
		if role == string(dd.Editor) && signing.EditAdvice(a, contract, account) != "" {
			a.Note("  To let %s edit the team's tables: aergo grant editor --to %s", a.Who(account), human.ShellWord(name))
		}
	}
	call := roles.ContractCall(verb, branch, contract, role, account)
	if a.Request != nil {
		return signing.Ask(a, r, call)
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	res, done, err := signing.RunCall(a, r, key, call)
	if verb == "revoke" && rights.IsBlockedByHost(a, err) {
		return rights.WithdrawContractRole(a, r, key, call, account)
	}
	command := strings.Join([]string{verb, role, "--contract", contract, "--" + who, name}, " ")
	if fault.Is(err, fault.NotProducer) {
		return signing.AskProducer(a, err, command)
	}
	if fault.Is(err, fault.ContractOwnerChanged) {
		_, info, e := r.Ledger().Contract(branch, contract)
		if e != nil {
			return e
		}
		owner := a.Who(info.Owner)
		if strings.HasSuffix(owner, "…") {
			owner = string(info.Owner)
		}
		return fault.New(fault.ContractOwnerChanged, "Only its owner, "+owner+", can grant and revoke its roles. If your key is one of the owner's keys: aergo request --as "+owner+" "+command, "%s %s: %w", verb, role, err)
	}
	if done || err != nil {
		return signing.CallFailed(a, verb+" "+role, res, err)
	}
	has := map[string]string{"grant": "has", "revoke": "no longer has"}[verb]
	a.Done("%s the role %s of %s  %s%s", a.WhoDoes(account, has), role, contract, signing.RanIn(res), signing.OnBranch(a, res.Branch))
	a.Unpushed, a.Requested = !res.Block.IsZero() && !places.Hosted(a), res.Block.IsZero()
	if a.Requested {
		sending.NextPush(a)
	}
	return nil
}

func changeDirectoryRole(a *command.Context, c *ucli.Context, verb, role, name string) error {
	pattern := "*"
	if c.IsSet("branch") {
		pattern = c.String("branch")
	}
	r, err := sending.OpenCurrent(a)
	if err != nil {
		return err
	}
	account, err := a.AccountOf(name)
	if fault.Of(err) != nil && verb == "grant" && slices.Contains([]string{anybody, "anyone", "everybody", "public", "*"}, name) {
		return fault.New(fault.Of(err).ID, "To let anybody call a contract: aergo grant caller --to anybody --contract NAME", "%v", err)
	}
	if err != nil {
		return err
	}
	change := func() error { return changeRoleOn(a, r, verb, role, pattern, account) }
	if verb == "revoke" {
		return revoking(a, r, account, change)
	}
	return hosts.ChangingLedger(a, func() error {
		if err := readmit(a, r, account); err != nil {
			return err
		}
		if c.Bool("only") {
			return revoking(a, r, account, change)
		}
		return change()
	})
}

// changeRoleOn grants or revokes a role on the branches of a pattern.
func changeRoleOn(a *command.Context, r *repo.Repository, verb, role, pattern string, account objectstore.Account) error {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	grant := dd.Grant{Role: dd.Role(role), Pattern: pattern, Account: account}
	makesBlocks := grant.Role == dd.Producer || grant.Role == dd.Machine
	if verb == "grant" && makesBlocks && (pattern == "*" || pattern == "main") {
		if err := rights.CheckLiftsNoRules(a, account, "a "+role+" of main"); err != nil {
			return err
		}
	}
	changesFor, what := roles.GrantChanges, "now"
	if verb == "revoke" {
		changesFor, what = roles.RevokeChanges, "no longer"
	} else if a.Flags.Bool("only") {
		changesFor = roles.OnlyChanges
	}
	changes, err := changesFor(state, grant)
	if err != nil {
		return err
	}

	teams := ""
	if hosts.Direct(a) {
		if teams, err = roles.TeamsBehind(r, grant); err != nil {
			return err
		}
	}
	if verb == "grant" && teams != "" {
		if changes, err = detachFromTeams(a, state, grant, changes); err != nil {
			return err
		}
	}

	newcomer := verb == "grant" && dd.Role(role) == dd.Reader && ledger.MayRead(state, account, nil) != nil
	done, err := rights.Changes(a, r, changes)
	if err != nil {
		return err
	}
	if !done {
		a.Done("%s %s %s of %s.", a.WhoDoes(account, "is"), what, role, human.Branches(pattern))
	}
	if verb == "grant" && pattern == "*" && !a.Flags.Bool("only") {
		err = noteHigherRole(a, state, grant)
	}
	if done || err != nil {
		return err
	}
	if verb == "revoke" && teams != "" {
		a.SayNote("  The role came from the team %s, which %s is still in. Only aergo team grant, or aergo team add with this name, gives it again.",
			human.Clean(teams), a.Who(account))
	}
	if newcomer {
		a.Warn("  Now visible to %s: the whole history of these branches, including merged blocks, and the names and rights of all people and branches.", a.Who(account))
	}
	return a.Document(jsonview.RoleChange{Role: role, Account: string(account), Branches: pattern, Granted: verb == "grant"})
}

// noteHigherRole tells a user who may have meant a demotion that a grant takes nothing away.
func noteHigherRole(a *command.Context, state dd.State, g dd.Grant) error {
	higher, err := roles.HigherRole(state, g)
	if higher != "" {
		a.Note("  The role %s stays. To take it away: aergo grant %s --to %s --only", higher, g.Role, human.ShellWord(a.Flags.String("to")))
	}
	return err
}

// holderOf finds the account that gets a role. who is an account, the name of a key, or a contract
// on the branch.
func holderOf(a *command.Context, r *repo.Repository, branch, who string) (objectstore.Account, error) {
	account, err := a.AccountOf(who)
	_, _, noContract := r.Ledger().Contract(branch, who)
	switch {
	case noContract != nil || strings.Contains(who, "@"):
		return account, err
	case err != nil:
		return objectstore.Account(who), nil
	}
	return "", fault.New(fault.InvalidArgument, "If you mean the key, write its account: "+string(account)+". If you mean the contract: aergo call aergo_role.grant contract=… role=… account="+who,
		"%s is both one of your keys and a contract", who)
}
