package compat_test

import (
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The stories of TestEngine3Vectors about a team's ledger. The two last arguments of a step are its verdicts on engine 3 and on engine 2.

// teamMark is the mark of docs/formats/directory.md.
const teamMark objectstore.Account = "ag1qxjet3qhjgkxj5rqxgsfmx3rzmvwq94qphgspvg4zv4tza2qjvpecg32cuy"

// onlyTables is a contract without rules of its own.
const onlyTables = `DIALECT 2;
CREATE TABLE item (id INTEGER PRIMARY KEY, n INTEGER NOT NULL);
CREATE ACTION load_item() OWNER AS BEGIN UPDATE item SET n = n + 1; END;
CREATE ACTION add_item() ROLE (editor) AS BEGIN UPDATE item SET n = n + 2; END;
CREATE ACTION change_item() ROLE (editor) AS BEGIN UPDATE item SET n = n + 3; END;
CREATE ACTION remove_item() OWNER AS BEGIN DELETE FROM item; END;
`

const withClerks = onlyTables + "CREATE ACTION change_all() ROLE (clerk) AS BEGIN UPDATE item SET n = 0; END;\n"

var (
	markOfTeam = dd.Grant{Role: dd.Caller, Pattern: "the-team", Account: teamMark}
	editorEve  = dd.Grant{Role: dd.Producer, Pattern: "the-team/editors", Account: accountOf("eve")}
	editorFay  = dd.Grant{Role: dd.Producer, Pattern: "the-team/editors", Account: accountOf("fay")}
)

func giveToTeam(contract string) sqlcontract.Request {
	return roleCall("grant", contract, "by_team", teamMark)
}

func takeFromTeam(contract string) sqlcontract.Request {
	return roleCall("revoke", contract, "by_team", teamMark)
}

// addTeam makes Ann an admin, Eve and Fay editors, and Ben a writer who is no editor.
func (s *ruleStory) addTeam() {
	s.addWriters("ann", "ben", "eve", "fay")
	s.change("ann becomes an admin", dd.Grant{Role: dd.Admin, Pattern: "*", Account: accountOf("ann")})
	s.change("eve becomes an editor", editorEve)
	s.change("fay becomes an editor", editorFay)
}

// deployForTeam lets a person deploy a contract and give it to the team.
func (s *ruleStory) deployForTeam(person, contract, source string) {
	s.Helper()
	s.step(person, "deploys "+contract, deployOf(contract, source), applied, applied)
	s.step(person, "gives "+contract+" to the team", giveToTeam(contract), applied, applied)
}

func playTeamRights(s *ruleStory) {
	s.addTeam()
	s.deployForTeam("fay", "shop", onlyTables)
	s.deployForTeam("ben", "desk", withClerks)
	s.step("fay", "stores the role editor for ben", roleCall("grant", "shop", "editor", accountOf("ben")), applied, applied)
	s.step("ann", "writes before the ledger is the team's", s.insertInto("shop"), notAllowed, notAllowed)
	s.change("the ledger becomes the team's", markOfTeam)

	s.playAdminsAndEditors()
	s.playHeldAccount()
	s.playRolesInOneContract()
	s.playOutsiders()
	s.playOwnerMayNot()

	s.change("the ledger stops being the team's", dd.Revoke(markOfTeam))
	s.step("ann", "writes without the mark", s.insertInto("shop"), notAllowed, notAllowed)
	s.step("fay", "writes as the stored owner without the mark", s.insertInto("shop"), applied, applied)
	s.change("the ledger becomes the team's again", markOfTeam)

	s.playProposals()
}

func (s *ruleStory) playAdminsAndEditors() {
	load := callOf("shop", "load_item", nil)
	add := callOf("shop", "add_item", nil)

	s.step("fay", "writes as the creator", s.insertInto("shop"), applied, applied)
	s.step("fay", "calls an OWNER action as the creator", load, applied, applied)
	s.step("fay", "deploys as the creator", s.nextVersion("shop", onlyTables), applied, applied)

	s.step("ann", "writes as an admin", s.insertInto("shop"), applied, notAllowed)
	s.step("ann", "calls an OWNER action as an admin", load, applied, notAllowed)
	s.step("ann", "calls an action for editors as an admin", add, applied, notAllowed)
	s.step("ann", "deploys as an admin", s.nextVersion("shop", onlyTables), applied, notOwner)
	s.step("ann", "grants a role as an admin", roleCall("grant", "desk", "clerk", accountOf("ann")), applied, notOwner)

	s.step("eve", "writes as an editor", s.insertInto("shop"), applied, notAllowed)
	s.step("eve", "calls an action for editors", add, applied, notAllowed)
	s.step("eve", "calls an OWNER action as an editor", load, notAllowed, notAllowed)
	s.step("eve", "calls an action for another role as an editor", callOf("desk", "change_all", nil), notAllowed, notAllowed)
	s.step("eve", "deploys as an editor", s.nextVersion("shop", onlyTables), notOwner, notOwner)
	s.step("eve", "grants a role as an editor", roleCall("grant", "desk", "clerk", accountOf("eve")), notOwner, notOwner)

	s.step("eve", "reverts a row as an editor", s.revertOfNewRow("fay", "shop"), denied, denied)
	s.step("ann", "reverts a row as an admin", s.revertOfNewRow("fay", "shop"), applied, denied)

	load.Owners = []objectstore.Account{accountOf("ben")}
	s.step("fay", "names another owner of a team's contract", load, applied, notOwner)
	s.step("fay", "deploys own", deployOf("own", onlyTables), applied, applied)
	load.Contract = "own"
	s.step("fay", "names another owner of a contract that is not the team's", load, notOwner, notOwner)
	s.step("ann", "writes in a contract that is not the team's", s.insertInto("own"), notAllowed, notAllowed)
}

func (s *ruleStory) playHeldAccount() {
	descriptor, bob, err := keys.Descriptor(keys.PublicLine(ledgertest.Key("bob"), ""))
	check(err)
	adminBob := dd.Grant{Role: dd.Admin, Pattern: "*", Account: bob}
	s.change("bob gets a name", dd.AddIdentity{Name: "bob", Descriptor: descriptor})
	s.change("bob becomes an admin", adminBob)
	directory := must(s.repository.Ledger().DD().Head())
	held := must(sign.TeamDescriptor(must(directory.TeamKeys())...))
	s.change("the admins get an account that they hold", dd.AddIdentity{Name: dd.TeamName, Descriptor: held.Bytes()})
	s.change("the admins get an account that they hold", dd.Grant{Role: dd.Writer, Pattern: "*", Account: objectstore.Account(sign.AccountOf(held))})
	s.step("bob", "writes for the account that the admins hold", s.forHeldAccount(s.insertInto("shop")), applied, notAllowed)

	s.change("bob stops being an admin", dd.Revoke(adminBob))
	s.step("bob", "writes as a former admin", s.insertInto("shop"), denied, denied)
	s.step("bob", "writes for that account, which still has their key", s.forHeldAccount(s.insertInto("shop")), notAllowed, notAllowed)
}

// revertOfNewRow lets a person add a row to a contract, and returns a revert of that.
func (s *ruleStory) revertOfNewRow(person, contract string) sqlcontract.Request {
	s.Helper()
	id := int64(len(s.steps))
	added := s.step(person, "adds a row", s.insertInto(contract), applied, applied)
	key := must(change.StateKey(contract, "item", []any{id}))
	row := sqlcontract.PatchRow{Key: key, Op: sqlcontract.RowDelete, Cells: []sqlcontract.PatchCell{{Column: "n", Old: int64(0)}}}
	reverts := []objectstore.Hash{added.Transaction}
	args := must(sqlcontract.RevertArguments([]sqlcontract.PatchRow{row}, reverts))
	return sqlcontract.Request{Kind: sqlcontract.KindPatch, Contract: contract, Args: args, Reverts: reverts}
}

// forHeldAccount makes a request one of the account the-team.
func (s *ruleStory) forHeldAccount(q sqlcontract.Request) sqlcontract.Request {
	directory := must(s.repository.Ledger().DD().Head())
	identity, _, err := directory.Identity("the-team")
	check(err)
	q.Account = identity.Account
	q.Keys = identity.Descriptor
	return q
}

func (s *ruleStory) playRolesInOneContract() {
	s.addWriters("cal", "dan")
	s.change("cal becomes an admin of shop", dd.Grant{Role: dd.Producer, Pattern: "the-team/admins/shop", Account: accountOf("cal")})
	s.change("dan becomes an editor of shop", dd.Grant{Role: dd.Producer, Pattern: "the-team/editors/shop", Account: accountOf("dan")})

	s.step("cal", "deploys as an admin of the contract", s.nextVersion("shop", onlyTables), applied, notOwner)
	s.step("cal", "writes in another contract", s.insertInto("desk"), notAllowed, notAllowed)
	s.step("dan", "writes as an editor of the contract", s.insertInto("shop"), applied, notAllowed)
	s.step("dan", "deploys as an editor of the contract", s.nextVersion("shop", onlyTables), notOwner, notOwner)
	s.step("dan", "writes in another contract", s.insertInto("desk"), notAllowed, notAllowed)
}

func (s *ruleStory) playOutsiders() {
	add := callOf("shop", "add_item", nil)
	s.step("ben", "writes as an outsider", s.insertInto("shop"), notAllowed, notAllowed)
	s.step("ben", "uses the stored role editor", add, notAllowed, applied)

	changeAll := callOf("desk", "change_all", nil)
	s.step("ben", "writes as a stored owner who is no editor", s.insertInto("desk"), notAllowed, applied)
	s.step("ben", "deploys as a stored owner who is no editor", s.nextVersion("desk", withClerks), notOwner, applied)
	s.step("ben", "calls an action for a role as a stored owner who is no editor", changeAll, notAllowed, applied)
	s.step("ann", "grants the role clerk to cal", roleCall("grant", "desk", "clerk", accountOf("cal")), applied, notOwner)
	s.step("cal", "uses the stored role clerk as an outsider", changeAll, applied, notAllowed)

	s.change("fay stops being an editor", dd.Revoke(editorFay))
	s.step("fay", "writes as a former editor and creator", s.insertInto("shop"), notAllowed, applied)
	s.step("fay", "calls an action for editors as a former editor", add, notAllowed, applied)
	s.step("fay", "deploys as a former editor and creator", s.nextVersion("shop", onlyTables), notOwner, applied)
	s.step("fay", "grants a role as a former editor and creator", roleCall("grant", "shop", "clerk", accountOf("fay")), notOwner, applied)
}

func (s *ruleStory) playOwnerMayNot() {
	const bound = onlyTables + "OWNER MAY NOT (WRITE, DEPLOY, GRANT editor);\n"
	s.step("eve", "deploys vault", deployOf("vault", onlyTables), applied, applied)
	s.step("eve", "stores the role editor for ben", roleCall("grant", "vault", "editor", accountOf("ben")), applied, applied)
	s.step("eve", "binds the owner of vault", deployOf("vault", bound), applied, applied)
	s.step("eve", "gives vault to the team", giveToTeam("vault"), applied, applied)

	add := callOf("vault", "add_item", nil)
	s.step("ann", "calls an OWNER action of a bound contract", callOf("vault", "load_item", nil), applied, notAllowed)
	s.step("ann", "writes against OWNER MAY NOT", s.insertInto("vault"), notAllowed, notAllowed)
	s.step("eve", "writes against OWNER MAY NOT", s.insertInto("vault"), notAllowed, notAllowed)
	s.step("ann", "deploys against OWNER MAY NOT", s.nextVersion("vault", bound), notDeployable, notOwner)
	s.step("ann", "grants against OWNER MAY NOT", roleCall("grant", "vault", "editor", accountOf("ann")), notAllowed, notOwner)
	s.step("eve", "uses the role editor, which the owner may not grant", add, notAllowed, notAllowed)
	s.step("ben", "uses the stored role editor, which the owner may not grant", add, applied, applied)
}

// moveToBranchOf lets the next steps run on a new branch that a person makes from main.
func (s *ruleStory) moveToBranchOf(person string) {
	s.branch = "idea-of-" + person
	s.producer = person
	must(s.repository.CreateBranch(s.branch, "main", ledgertest.Key(person), false))
}

func (s *ruleStory) playProposals() {
	s.moveToBranchOf("ben")
	load := callOf("shop", "load_item", nil)
	s.step("ben", "calls an OWNER action on a branch", load, notAllowed, notAllowed)
	load.ProposedTo = accountOf("fay")
	s.step("ben", "proposes the call to the stored owner, who is a former editor", load, applied, applied)
	load.ProposedTo = accountOf("ann")
	s.step("ben", "proposes the call to an admin who is not the stored owner", load, notAllowed, notAllowed)

	s.moveToBranchOf("ann")
	load.ProposedTo = accountOf("ben")
	s.step("ann", "keeps the rights of an admin in a proposal to somebody else", load, applied, notAllowed)
}

func playGivingToTeam(s *ruleStory) {
	s.addTeam()
	s.change("the ledger becomes the team's", markOfTeam)

	s.step("ben", "deploys desk", deployOf("desk", onlyTables), applied, applied)
	s.step("ben", "gives their own tables to the team as an outsider", giveToTeam("desk"), notOwner, applied)
	s.step("eve", "gives another's tables to the team as an editor", giveToTeam("desk"), notOwner, notOwner)
	s.step("ann", "grants by_team to another account than the mark", roleCall("grant", "desk", "by_team", accountOf("ann")), notOwner, notOwner)
	s.step("ann", "gives another's tables to the team as an admin", giveToTeam("desk"), applied, notOwner)
	s.step("eve", "repeats that grant as an editor", giveToTeam("desk"), applied, notOwner)
	s.step("ben", "repeats that grant as an outsider", giveToTeam("desk"), notOwner, applied)

	s.deployForTeam("eve", "shop", onlyTables)
	s.step("fay", "writes while shop is the team's", s.insertInto("shop"), applied, notAllowed)
	s.step("eve", "takes shop from the team as its creator", takeFromTeam("shop"), notOwner, applied)
	s.step("ann", "takes shop from the team as an admin", takeFromTeam("shop"), applied, notOwner)
	s.step("fay", "writes after shop has left the team", s.insertInto("shop"), notAllowed, notAllowed)
	s.step("ann", "writes after shop has left the team", s.insertInto("shop"), notAllowed, notAllowed)
	s.step("eve", "writes after shop has left the team", s.insertInto("shop"), applied, applied)

	s.step("ben", "deploys a plain database", plainDatabaseOf("app"), applied, applied)
	s.step("ann", "gives another's plain database to the team", giveToTeam("app"), applied, notOwner)

	s.addLink()
	ownRules := []struct{ contract, rule string }{
		{"with_invariant", "INVARIANT small FOR EACH item CHECK (n < 100);"},
		{"with_bound_owner", "OWNER MAY NOT (DEPLOY);"},
		{"with_function", "CREATE FUNCTION one() RETURNS INTEGER LANGUAGE SCRIPT AS $$\ndef one():\n    return 1\n$$;"},
		{"with_use", "USE shop AS s;"},
		{"with_link", "USE LEDGER home;"},
		{"with_role", "CREATE ACTION change_all() ROLE (clerk) AS BEGIN DELETE FROM item; END;"},
		{"with_public_action", "CREATE ACTION add_any() PUBLIC AS BEGIN DELETE FROM item; END;"},
		{"with_other_action", "CREATE ACTION clear_item() OWNER AS BEGIN DELETE FROM item; END;"},
		{"with_read_rule", "READ RULE ON item FOR OWNER;"},
	}
	for _, c := range ownRules {
		deploy := deployOf(c.contract, onlyTables+c.rule+"\n")
		deploy.GasLimit = 10_000_000
		s.step("default", "deploys "+c.contract, deploy, applied, applied)
		s.step("ann", "gives "+c.contract+" to the team as an admin", giveToTeam(c.contract), notOwner, notOwner)
		s.step("default", "gives "+c.contract+" to the team as its owner", giveToTeam(c.contract), applied, applied)
	}
	s.step("ann", "calls an OWNER action of a team's contract with rules of its own", callOf("with_other_action", "clear_item", nil), applied, notAllowed)
}
