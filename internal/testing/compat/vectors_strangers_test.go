package compat_test

import (
	"encoding/json"
	"os"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/lightclient"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The stories of TestEngine3Vectors about accounts that may not write. The two last arguments of a step are its verdicts on engine 3 and
// on engine 2. Sam and Sue have no role.

// tabCoin lets the first name pay for which it is asked, and stores that name. So the state shows whether the budget for anybody has paid.
const tabCoin = `DIALECT 2;
CREATE TABLE aergo_fee (payer TEXT PRIMARY KEY, amount BIGINT NOT NULL);
CREATE ACTION payer(:account TEXT, :fee BIGINT) PRIVATE READONLY RETURNS (payer TEXT) AS BEGIN RETURN :account; END;
CREATE ACTION charge(:account TEXT, :payer TEXT, :to TEXT, :fee BIGINT) PRIVATE AS
BEGIN
  INSERT INTO aergo_fee VALUES (:payer, :fee) ON CONFLICT (payer) DO UPDATE SET amount = aergo_fee.amount + :fee;
END;
`

const stall = onlyTables + "CREATE ACTION visit() PUBLIC AS BEGIN UPDATE item SET n = n + 1; END;\n"

// personalName returns the name of a person's personal contract, as docs/formats/directory.md defines it.
func personalName(person, name string) string {
	digits := strings.TrimPrefix(string(accountOf(person)), "ag1")
	return "by_" + digits[:22] + "_" + name
}

// setPrice sets the price of main. Zero ends it.
func (s *ruleStory) setPrice(text string, perMillion uint64) {
	s.Helper()
	price := dd.SetPrice{ID: must(s.repository.Ledger().Record("main")).ID}
	if perMillion > 0 {
		price.PerMillion = perMillion
		price.Coin = "coin"
		price.Owner = accountOf("default")
	}
	s.change(text, price)
}

// admitStrangers sets a price, and opens the contract fair to anybody.
func (s *ruleStory) admitStrangers() {
	s.step("default", "deploys coin", deployOf("coin", tabCoin), applied, applied)
	s.step("default", "deploys fair", deployOf("fair", stall), applied, applied)
	s.setPrice("main gets a price", 1000)
	s.change("fair is opened", dd.OpenContract{Contract: "fair", Owner: accountOf("default")})
}

// hasSharedBudgetPaid reports whether the coin has charged the name anybody.
func (s *ruleStory) hasSharedBudgetPaid() bool {
	rows := must(s.repository.Query(s.Context(), "main", "SELECT 1 FROM coin.aergo_fee WHERE payer = 'anybody'"))
	hasPaid := rows.Next()
	check(rows.Err())
	check(rows.Close())
	return hasPaid
}

func playPersonalContracts(s *ruleStory) {
	s.addWriters("ben")
	s.change("cal becomes a caller", dd.Grant{Role: dd.Caller, Pattern: "main", Account: accountOf("cal")})
	s.change("the ledger becomes the team's", markOfTeam)
	s.admitStrangers()
	s.playClosedDeploys()
	s.playUses()

	s.change("deploys are opened", dd.OpenContract{Contract: "aergo_contract", Owner: teamMark})
	s.playOpenDeploys()
	s.playBoundsOfDeploys()

	bens := personalName("ben", "stall")
	s.change("ben stops being a writer", dd.Revoke{Role: dd.Writer, Pattern: "*", Account: accountOf("ben")})
	s.step("ben", "calls an OWNER action of their personal contract without a role", callOf(bens, "load_item", nil), applied, denied)

	s.change("deploys are closed", dd.OpenContract{Contract: "aergo_contract"})
	s.step("sam", "deploys after deploys were closed", s.nextVersion(personalName("sam", "stall"), stall), denied, denied)
	s.step("sue", "calls a personal contract after deploys were closed", callOf(bens, "visit", nil), denied, denied)
	s.change("one personal contract is opened", dd.OpenContract{Contract: bens, Owner: accountOf("ben")})
	s.step("ben", "calls an OWNER action of that contract as a stranger", callOf(bens, "load_item", nil), applied, notAllowed)

	s.change("aergo_contract is opened under another owner than the mark", dd.OpenContract{Contract: "aergo_contract", Owner: accountOf("default")})
	s.step("sam", "deploys while that owner is listed", deployOf(personalName("sam", "late"), stall), denied, denied)
}

func (s *ruleStory) playClosedDeploys() {
	bens := personalName("ben", "stall")
	s.step("sam", "deploys while deploys are closed", deployOf(personalName("sam", "stall"), stall), denied, denied)
	s.step("cal", "deploys as a caller while deploys are closed", deployOf(personalName("cal", "stall"), stall), onlyCalls, onlyCalls)
	s.step("ben", "deploys under their own prefix as a writer", deployOf(bens, stall), applied, applied)
	s.step("sam", "calls a personal contract while deploys are closed", callOf(bens, "visit", nil), denied, denied)

	s.step("ben", "deploys under another's prefix as a writer", deployOf(personalName("sue", "taken"), stall), notPersonal, applied)
	s.step("default", "deploys under another's prefix as an admin", deployOf(personalName("sue", "seized"), stall), notPersonal, applied)
	s.step("ben", "deploys under a name that only resembles a prefix", deployOf("by_sue_stall", stall), applied, applied)
	s.step("ben", "deploys a plain database under their own prefix", plainDatabaseOf(personalName("ben", "app")), notPersonal, applied)

	s.step("ben", "grants by_team in their personal contract", giveToTeam(bens), applied, applied)
	s.step("default", "writes in that contract as an admin", s.insertInto(bens), notAllowed, notAllowed)
	s.step("ben", "writes in that contract, although they are no editor", s.insertInto(bens), applied, applied)
}

func (s *ruleStory) playUses() {
	user := func(used string) string {
		return "DIALECT 2;\nUSE " + used + " AS used;\nCREATE ACTION pass() PUBLIC AS BEGIN CALL used.visit(); END;\n"
	}
	guest := personalName("ben", "guest")
	s.step("default", "deploys office", deployOf("office", stall), applied, applied)
	s.step("ben", "deploys a personal contract that uses a closed one", deployOf(personalName("ben", "spy"), user("office")), notPersonal, applied)
	s.step("ben", "deploys a personal contract that uses an open one", deployOf(guest, user("fair")), applied, applied)
	s.step("ben", "calls through it", callOf(guest, "pass", nil), applied, applied)

	s.change("fair is closed", dd.OpenContract{Contract: "fair"})
	s.step("ben", "calls through it after the used contract was closed", callOf(guest, "pass", nil), notPersonal, applied)
	s.change("fair is opened again", dd.OpenContract{Contract: "fair", Owner: accountOf("default")})
}

func (s *ruleStory) playOpenDeploys() {
	sams := personalName("sam", "stall")
	bens := personalName("ben", "stall")
	s.step("sam", "deploys under their own prefix", deployOf(sams, stall), applied, denied)
	s.step("sam", "deploys another version", s.nextVersion(sams, stall), applied, denied)
	s.step("cal", "deploys under their own prefix as a caller", deployOf(personalName("cal", "stall"), stall), applied, onlyCalls)
	s.step("sam", "deploys without a prefix", deployOf("stall", stall), denied, denied)
	s.step("sam", "deploys a plain database", plainDatabaseOf(personalName("sam", "app")), notPersonal, denied)
	s.step("sue", "deploys a version of another's personal contract", s.nextVersion(sams, stall), denied, denied)
	if s.hasSharedBudgetPaid() {
		s.Errorf("engine %d: the budget for anybody has paid for a deploy", s.engine)
	}

	s.step("sue", "calls a public action of a personal contract", callOf(bens, "visit", nil), applied, denied)
	if s.engine == 3 && !s.hasSharedBudgetPaid() {
		s.Error("engine 3: the budget for anybody has not paid for a stranger's call")
	}

	s.step("sue", "calls an OWNER action of another's personal contract", callOf(bens, "load_item", nil), notAllowed, denied)
	s.step("sam", "calls an OWNER action of their personal contract", callOf(sams, "load_item", nil), applied, denied)
	s.step("ben", "grants a role of their personal contract to sue", roleCall("grant", bens, "editor", accountOf("sue")), applied, applied)
	s.step("sue", "uses that role as a stranger", callOf(bens, "add_item", nil), applied, denied)
	s.step("default", "grants a role of fair to sue", roleCall("grant", "fair", "editor", accountOf("sue")), applied, applied)
	s.step("sue", "uses that role as a stranger in a contract that is not personal", callOf("fair", "add_item", nil), notAllowed, notAllowed)

	s.step("sam", "runs SQL in their personal contract", s.insertInto(sams), onlyCalls, denied)
	s.step("sam", "grants a role of their personal contract", roleCall("grant", sams, "editor", accountOf("sue")), denied, denied)
	s.step("sam", "deploys a read rule", deployOf(personalName("sam", "secret"), stall+"READ RULE ON item FOR OWNER;\n"), notRestricting, denied)
}

func (s *ruleStory) playBoundsOfDeploys() {
	deploy := func() sqlcontract.Request { return s.nextVersion(personalName("sam", "stall"), stall) }

	q := deploy()
	q.GasLimit = 2_000_000
	q.Expiry = written.Add(48 * time.Hour)
	s.step("sam", "deploys with the highest gas limit, and an expiry in two days", q, applied, denied)

	q = deploy()
	q.GasLimit = 2_000_001
	s.step("sam", "deploys with a higher gas limit", q, outOfBounds, denied)

	q = deploy()
	q.ProposedTo = accountOf("default")
	s.step("sam", "proposes a deploy", q, misplacedProposal, misplacedProposal)

	q = deploy()
	q.Reservation.Spans = []sqlcontract.KeySpan{{Contract: q.Contract, Table: "item", Column: "id", First: 1, Count: 1}}
	s.step("sam", "deploys with reserved keys", q, outOfBounds, denied)

	q = deploy()
	q.Preconditions = onRow()
	s.step("sam", "deploys with a precondition on a row", q, onlyCalls, denied)

	s.setPrice("main loses its price", 0)
	s.step("sam", "deploys while main has no price", deploy(), outOfBounds, denied)
	s.setPrice("main gets its price again", 1000)
}

// onRow returns a precondition on a row of the contract fair.
func onRow() []sqlcontract.Precondition {
	key := must(change.StateKey("fair", "item", []any{int64(1)}))
	return []sqlcontract.Precondition{{Kind: sqlcontract.RowAbsent, Key: key}}
}

// linkedLedger is the ledger of testdata/vectors/handover.json.
type linkedLedger struct {
	Handovers [][]byte
	Terms     []struct {
		Ledger, Branch string
		Signers        []string
		Quorum, Epoch  int64
	}
}

// addLink adds the link home, which trusts the first validators of the linked ledger.
func (s *ruleStory) addLink() linkedLedger {
	var home linkedLedger
	check(json.Unmarshal(must(os.ReadFile(stored("vectors/handover.json"))), &home))
	first := home.Terms[0]
	args := map[string]any{
		"name": "home", "ledger": first.Ledger, "branch": first.Branch, "term": 1, "since": 0, "pins": "[]",
		"signers": strings.Join(first.Signers, ","), "quorum": first.Quorum, "epoch": first.Epoch,
	}
	s.step("default", "adds a link", callOf("aergo_link", "add", args), applied, applied)
	return home
}

// headCalls returns two calls of aergo_link.head for the block of a handover. The first has only the proof of its head.
func headCalls(data []byte) (head, handover sqlcontract.Request) {
	decoded, block, err := lightclient.DecodeHandover(data)
	check(err)
	head = callOf("aergo_link", "head", lightclient.Arguments(block, must(wire.Marshal(decoded.Head))))
	handover = callOf("aergo_link", "head", lightclient.Arguments(block, data))
	return head, handover
}

func playLinkHeads(s *ruleStory) {
	s.addWriters("ben")
	s.change("cal becomes a caller", dd.Grant{Role: dd.Caller, Pattern: "main", Account: accountOf("cal")})
	home := s.addLink()
	head, handover := headCalls(home.Handovers[0])
	laterHead, laterHandover := headCalls(home.Handovers[1])
	wake := callOf("aergo_link", "wake", nil)

	s.step("ben", "brings a head as a writer", head, applied, applied)
	s.step("cal", "brings a head as a caller", head, applied, onlyCalls)
	s.step("cal", "calls another action of the link", wake, onlyCalls, onlyCalls)
	s.step("sam", "brings a head while no contract is open", head, denied, denied)

	s.admitStrangers()
	s.step("sam", "brings a head as a stranger", head, applied, denied)
	s.step("sam", "calls another action of the link", wake, denied, denied)
	s.step("sam", "brings a head of validators whom the link does not trust yet", laterHead, notPublished, denied)

	q := head
	q.GasLimit = 1_000_001
	s.step("sam", "brings a head with too high a gas limit", q, outOfBounds, denied)

	q = head
	q.Expiry = written.Add(24*time.Hour + time.Millisecond)
	s.step("sam", "brings a head with too late an expiry", q, outOfBounds, denied)

	q = head
	q.Preconditions = onRow()
	s.step("cal", "brings a head with a precondition on a row", q, onlyCalls, onlyCalls)

	s.step("ben", "brings a handover as a writer", handover, applied, notPublished)
	s.step("sam", "brings a head of the new validators", laterHead, applied, denied)
	s.step("sam", "brings their handover as a stranger", laterHandover, applied, denied)
	s.step("cal", "brings the older handover again", handover, notPublished, onlyCalls)
}
