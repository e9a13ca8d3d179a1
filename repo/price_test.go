package repo_test

import (
	"cmp"
	"crypto"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const (
	aCoin      = int64(1_000_000_000)
	coinSupply = 1_000_000 * aCoin
)

func (s *story) deployTemplate(name string) {
	s.Helper()
	source, err := os.ReadFile("../internal/tool/templates/" + name + ".sql")
	if err != nil {
		s.Fatal(err)
	}
	s.deploy("", name, string(source))
}

func holder(name string) string { return string(accountsOf(name)[0]) }

// priced begins a ledger with a shop and a coin. A million gas on main costs 2 coins, and bob has 10.
func priced(t *testing.T, o repo.Options) *story {
	s := begin(t, o)
	s.deploy("", "shop", shop)
	s.deployTemplate("coin")
	s.call("", "shop", "add_item", args{"sku": "tea", "price": 400, "stock": 1000})
	s.call("", "coin", "transfer", args{"to": holder("bob"), "amount": 10 * aCoin})
	for _, name := range []string{"bob", "carol", "dave"} {
		s.grant(dd.Writer, "*", name)
	}
	s.setPrice("main", 2*aCoin)
	return s
}

func (s *story) priceChange(branch string, price int64) dd.SetPrice {
	if price == 0 {
		return dd.SetPrice{ID: s.branchID(branch)}
	}
	return dd.SetPrice{ID: s.branchID(branch), PerMillion: uint64(price), Coin: "coin", Owner: accountsOf("alice")[0]}
}

func (s *story) setPrice(branch string, price int64) {
	s.Helper()
	if err := s.Change(ctx, s.key, s.priceChange(branch, price)); err != nil {
		s.Fatal(err)
	}
}

// as runs a call that somebody signs, in a block of alice.
func (s *story) as(name string, c repo.Call) (sqlcontract.Receipt, string) {
	s.Helper()
	st, err := s.Ask(ctx, keyOf(name), c, "")
	if err != nil {
		return sqlcontract.Receipt{}, code(err)
	}
	answers, err := s.Repository.Run(ctx, s.key, st.Request)
	if err != nil {
		s.Fatal(err)
	}
	return answers[0].Receipt, code(answers[0].Err) + answers[0].Receipt.Code
}

func coinCall(action string, a args) repo.Call {
	return repo.Call{Contract: "coin", Action: action, Args: a}
}

func (s *story) coins(branch, holder string) int64 {
	s.Helper()
	n, err := strconv.ParseInt(strings.TrimSpace(s.query(branch, "SELECT ifnull(sum(amount), 0) FROM coin.balances WHERE holder = '"+holder+"'")), 10, 64)
	if err != nil {
		s.Fatal(err)
	}
	return n
}

func TestWhoPaysWhat(t *testing.T) {
	s := priced(t, fixed(6801))
	bob, alice := s.coins("", holder("bob")), s.coins("", holder("alice"))
	// pays checks the result of a call, and that its fee has gone from bob to alice.
	pays := func(what, name string, c repo.Call, want string, paid bool) {
		t.Helper()
		head := s.head("main").Head
		r, got := s.as(name, c)
		fee := int64(r.Gas) * 2000
		if got != want || int64(r.Fee) != fee || (fee > 0) != paid || (s.head("main").Head != head) != paid || paid && r.Payer != holder("bob") {
			t.Fatalf("%s: %q, want %q; %+v", what, got, want, r)
		}
		bob, alice = bob-fee, alice+fee
		if b, a := s.coins("", holder("bob"))+s.coins("", "/calls/"+holder("carol")+"/"+holder("bob")), s.coins("", holder("alice")); b != bob || a != alice {
			t.Fatalf("%s: bob has %d, not %d; alice has %d, not %d", what, b, bob, a, alice)
		}
	}
	limited := func(c repo.Call, gas uint64) repo.Call { c.GasLimit = gas; return c }
	pays("a sale", "bob", sells(1), "", true)
	pays("a sale that fails", "bob", sells(5000), "AG0411", true)
	pays("out of gas", "bob", limited(sells(1), 70), "AG0420", false)
	pays("without coins", "carol", sells(1), "AG0591", false)
	pays("a limit above the balance", "bob", limited(sells(1), 5_000_000), "AG0591", false)
	pays("all coins, with those for the fee", "bob", coinCall("transfer", args{"to": holder("dave"), "amount": bob}), "AG0593", true)
	pays("sponsoring", "bob", coinCall("sponsor", args{"account": holder("carol"), "amount": 3 * aCoin}), "", true)
	pays("sponsored", "carol", sells(1), "", true)
	pays("sponsored, and fails", "carol", sells(0), "AG0410", true)
	pays("above what the sponsor gave", "carol", limited(sells(1), 2_000_000), "AG0591", false)
	if s.coins("", holder("dave")) != 0 {
		t.Error("a transfer that could not pay its fee has arrived")
	}

	// Nobody pays more than he has agreed to.
	signed := s.askedBy(keyOf("bob"), sells(1))
	s.setPrice("main", 3*aCoin)
	if answers, err := s.Repository.Run(ctx, s.key, signed); err != nil || code(answers[0].Err) != "AG0590" {
		t.Errorf("after the price has risen: %+v, %v", answers, err)
	}
	s.setPrice("main", aCoin)
	if answers, err := s.Repository.Run(ctx, s.key, signed); err != nil || answers[0].Receipt.Fee != answers[0].Receipt.Gas*1000 {
		t.Errorf("after the price has fallen: %+v, %v", answers, err)
	}
	other := s.priceChange("main", aCoin)
	other.Coin = "shop"
	s.wants("AG0594", s.Change(ctx, s.key, other))
	s.wants("AG0102", s.Change(ctx, s.key, s.priceChange("main", dd.MaxPrice+1)))
	s.setPrice("main", 0)
	if r, got := s.as("dave", sells(1)); got != "" || r.Fee != 0 {
		t.Errorf("without a price: %s, %+v", got, r)
	}
	s.verify()
}

// Transactions of one block fail in ways that undo much: each pays, and the others keep their rows.
func TestFailuresInOneBlockPay(t *testing.T) {
	tier.Slow(t)
	s := priced(t, fixed(6805))
	s.call("", "coin", "transfer", args{"to": holder("bob"), "amount": 1000 * aCoin})
	gives := coinCall("transfer", args{"to": holder("dave"), "amount": 1})
	matters := []repo.RequestBody{gives,
		repo.Deploy{Contract: "refuses", Source: "DIALECT 1; CREATE ACTION start() CONSTRUCTOR AS BEGIN REQUIRE 0; END;"},
		repo.Deploy{Contract: "spends", Source: "DIALECT 1; USE coin AS c; CREATE ACTION start() CONSTRUCTOR AS BEGIN CALL c.transfer(@contract, 0); END;"}}
	var list []request.Request
	for _, m := range matters {
		list = append(list, s.askedBy(keyOf("bob"), m))
	}
	answers, err := s.Repository.Run(ctx, s.key, list...)
	if err != nil {
		t.Fatal(err)
	}
	var given int64
	var codes []string
	for i, a := range answers {
		if a.Err != nil || a.Receipt.Fee != 2000*a.Receipt.Gas || a.Block != answers[0].Block {
			t.Fatalf("request %d: %+v", i, a)
		}
		if codes = append(codes, a.Receipt.Code); a.Receipt.Code == "" && a.Call != nil {
			given++
		}
	}
	if got := slices.Compact(codes); !slices.Equal(got, []string{"", "AG0410", ""}) || s.coins("", holder("dave")) != given {
		t.Errorf("%q, and dave has %d of %d", got, s.coins("", holder("dave")), given)
	}
	s.feesAreThoseOfTheReceipts("main")
	s.verify()
}

// A call pays where it runs. No merge or revert moves a fee, and no fee makes a merge or revert fail.
func TestFeesStayOnTheirLine(t *testing.T) {
	tier.Slow(t)
	s := priced(t, fixed(6802))
	on := func(branch string, c repo.Call) repo.Call { c.Branch = branch; return c }
	bob := func(branch string) int64 { return s.coins(branch, holder("bob")) }
	s.branch("eu")
	for _, name := range []string{"bob", "carol"} {
		if r, got := s.as(name, on("eu", sells(1))); got != "" || r.Fee != 0 {
			t.Fatalf("%s on a free branch: %s, %+v", name, got, r)
		}
	}
	s.as("bob", on("eu", coinCall("transfer", args{"to": holder("dave"), "amount": aCoin})))
	m := s.mergeAnyway("eu", "main", repo.MergeOptions{Strict: true})
	if m.Included != 2 || m.Excluded != 1 || m.Verdicts[1].Code != "AG0591" || m.Block == s.head("eu").Head {
		t.Fatalf("the merge: %+v", m)
	}
	left := 9*aCoin - int64(m.Verdicts[0].Gas+m.Verdicts[2].Gas)*2000
	if bob("main") != left || bob("eu") != 9*aCoin {
		t.Errorf("bob has %d on main, not %d, and %d on eu", bob("main"), left, bob("eu"))
	}

	// The calls of main run for free on eu. A merge by cell must not take that for a refund.
	r, _ := s.as("bob", sells(2))
	left -= int64(r.Fee)
	sale := s.head("main").Head
	s.branch("us")
	s.replay("main", "eu", repo.MergeOptions{})
	s.deploy("eu", "notes", "DIALECT 1; CREATE TABLE note (id INTEGER PRIMARY KEY);")
	if m := s.merge("eu", "main", repo.MergeOptions{Consistent: true}); m.Block.IsZero() || bob("main") != left {
		t.Errorf("after a merge by cell bob has %d, not %d: %+v", bob("main"), left, m)
	}
	if back := s.revert(sale.String(), repo.RevertOptions{Into: "us"}); back.Block.IsZero() || bob("us") != left {
		t.Errorf("after a revert bob has %d, not %d: %+v", bob("us"), left, back)
	}
	r, _ = s.as("bob", sells(3))
	if back := s.revert("main", repo.RevertOptions{}); back.Block.IsZero() || bob("main") != left-int64(r.Fee) {
		t.Errorf("after a revert on main bob has %d: %+v", bob("main"), back)
	}
	s.verify()
}

// eu excludes the transfer that gave carol her coins, so a merge by cell would take them away. But she has paid a fee of them.
func TestAMergeByCellLeavesNoFeeUncovered(t *testing.T) {
	s := priced(t, fixed(6806))
	s.branch("eu")
	away := coinCall("transfer", args{"to": holder("dave"), "amount": 10 * aCoin})
	away.Branch = "eu"
	s.as("bob", away)
	s.as("bob", coinCall("transfer", args{"to": holder("carol"), "amount": 5 * aCoin}))
	s.as("carol", sells(1))
	s.as("alice", coinCall("transfer", args{"to": holder("bob"), "amount": aCoin}))
	s.merge("main", "eu", repo.MergeOptions{})
	m, err := s.Merge(ctx, s.key, "eu", repo.MergeOptions{Consistent: true})
	if err != nil || !m.Block.IsZero() || !strings.Contains(fmt.Sprint(m.Conflicts), "fees_covered") {
		t.Errorf("%+v, %v", m, err)
	}
}

// A coin that fails stops all calls without a trace, and its owner can repair it.
func TestABrokenCoin(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := priced(t, fixed(6803))
	data, err := os.ReadFile("../internal/tool/templates/coin.sql")
	if err != nil {
		t.Fatal(err)
	}
	good := string(data)
	const charge = "  INSERT INTO aergo_fee VALUES (iif("
	for what, broken := range map[string][2]string{
		"no payer":             {"ACTION payer(", "ACTION who("},
		"charge refuses":       {charge, "REQUIRE 0;" + charge},
		"charge never ends":    {charge, "INSERT INTO aergo_lie WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c) SELECT i || '', i FROM c;" + charge},
		"charge makes coins":   {"(:to, :fee)\n", "(:to, 2 * :fee)\n"},
		"charge writes others": {charge, "INSERT INTO allowance VALUES ('a', 'b', 1);" + charge},
	} {
		s.deploy("", "coin", strings.Replace(good, broken[0], broken[1], 1))
		before := s.everything()
		for _, n := range []int64{1, 5000} {
			if _, got := s.as("bob", sells(n)); got != "AG0592" || s.everything() != before {
				t.Errorf("%s: %q", what, got)
			}
		}
	}
	s.deploy("", "coin", good+"CREATE ACTION forgive() PUBLIC AS BEGIN DELETE FROM aergo_fee; END;")
	s.as("bob", sells(1))
	if _, got := s.as("bob", coinCall("forgive", nil)); got != "AG0402" {
		t.Errorf("a call writes the table of fees: %q", got)
	}
	s.verify()
}

// TestTheSumOfCoinsStays draws histories of three branches, two of which have a price. After each step the branch has the whole
// supply and no debt, and each holder's fees are those in the receipts of its line.
func TestTheSumOfCoinsStays(t *testing.T) {
	tier.Slow(t)
	first := seed.New(t)
	soak, _ := time.ParseDuration(os.Getenv("AERGO_SOAK"))
	seen := map[string]int{}
	for round, begun := uint64(0), time.Now(); round < 2 || time.Since(begun) < soak; round++ {
		t.Run(fmt.Sprint(first+round), func(t *testing.T) {
			drawCoins(priced(t, fixed(first+round)), rand.New(rand.NewPCG(first+round, 0)), seen)
		})
	}
	t.Log(seen)
	for _, what := range []string{"call ok", "call AG0410", "call AG0591", "merge ok"} {
		if seen[what] == 0 {
			t.Errorf("never drawn: %s", what)
		}
	}
}

func drawCoins(s *story, rng *rand.Rand, seen map[string]int) {
	branches, people := []string{"main", "eu", "us"}, []string{"alice", "bob", "carol", "dave"}
	s.branch("eu")
	s.branch("us")
	s.register("eu")
	s.setPrice("eu", aCoin)
	pick := func(list []string) string { return list[rng.IntN(len(list))] }
	for range 100 {
		on, from, who, other := pick(branches), pick(branches), pick(people), holder(pick(people))
		amount := []int64{0, 1, aCoin, 3 * aCoin, s.coins(on, holder(who)) / 2, s.coins(on, holder(who))}[rng.IntN(6)]
		calls := []repo.Call{
			sells(rng.Int64N(3)), sells(1),
			coinCall("transfer", args{"to": other, "amount": amount}),
			coinCall("transfer", args{"to": other, "amount": amount}),
			coinCall("approve", args{"spender": other, "amount": amount}),
			coinCall("transfer_from", args{"from": other, "to": holder(who), "amount": aCoin}),
			coinCall("sponsor", args{"account": other, "amount": amount}),
			coinCall("stake", args{"producer": other, "coins": 1}),
			coinCall("transfer_later", args{"to": other, "amount": aCoin, "until": 1}),
			coinCall("release", args{"holder": other, "until": 1}),
		}
		what, result := "call", ""
		switch n := rng.IntN(20); {
		case n < 12:
			c := calls[rng.IntN(len(calls))]
			c.Branch = on
			_, result = s.as(who, c)
		case n < 14:
			_, err := s.Merge(ctx, s.key, from, repo.MergeOptions{Into: on, Strict: rng.IntN(3) == 0})
			what, result = "merge", s.codeOf(err)
		case n < 16:
			what, result = "by cell", s.mergeByCell(rng, from, on)
		case n < 17:
			_, err := s.CherryPick(ctx, s.key, from, repo.PickOptions{Into: on})
			what, result = "pick", s.codeOf(err)
		case n < 19:
			_, err := s.Revert(ctx, s.key, fmt.Sprintf("%s~%d", on, rng.IntN(3)), repo.RevertOptions{Into: on})
			what, result = "revert", s.codeOf(err)
		default:
			what = "price"
			s.setPrice(pick(branches[:2]), 1+rng.Int64N(3*aCoin))
		}
		if result == "" {
			result = "ok"
		}
		seen[what+" "+result]++
		if got := s.query(on, "SELECT sum(amount), min(amount) >= 0 FROM coin.balances"); got != fmt.Sprintf("%d|1\n", coinSupply) {
			s.Fatalf("after %s %s on %s: %s", what, result, on, got)
		}
	}
	for _, name := range branches {
		s.feesAreThoseOfTheReceipts(name)
	}
	s.verify()
}

// codeOf returns the code of a refusal, and fails on another error.
func (s *story) codeOf(err error) string {
	s.Helper()
	if err != nil && (code(err) == "" || strings.HasPrefix(code(err), "AG09")) {
		s.Fatal(err)
	}
	return code(err)
}

func (s *story) feesAreThoseOfTheReceipts(branch string) {
	s.Helper()
	fees := map[string]int64{}
	for id := s.head(branch).Head; ; {
		b, err := s.Ledger().History().Read(id)
		if err != nil {
			s.Fatal(err)
		}
		if len(b.Parents) == 0 {
			break
		}
		txs, receipts, err := s.Ledger().Bodies(b)
		if err != nil {
			s.Fatal(err)
		}
		for i, r := range receipts {
			payer := r.Payer
			if signer := string(txs[i].Header.Account); payer != signer {
				payer = "/calls/" + signer + "/" + payer
			}
			fees[payer] -= int64(r.Fee)
			fees[holder("alice")] += int64(r.Fee)
		}
		id = b.Parents[0]
	}
	var want []string
	for who, n := range fees {
		if n != 0 {
			want = append(want, fmt.Sprintf("%s|%d", who, n))
		}
	}
	slices.Sort(want)
	if got := strings.Fields(s.query(branch, "SELECT holder, amount FROM coin.aergo_fee WHERE amount <> 0 ORDER BY holder")); !slices.Equal(got, want) {
		s.Errorf("the fees on %s are %v, but its receipts have %v", branch, got, want)
	}
}

// TestStakeElects lets a stand-by win a seat, pays the backers of a producer, and takes 5 % from those of a liar.
func TestStakeElects(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, stakeElects)
}

func stakeElects(t *testing.T) {
	var hours atomic.Int64
	o := repo.Options{Now: func() time.Time { return time.Now().Add(time.Duration(hours.Load()) * time.Hour) }}
	names := []string{"acme", "bolt", "cargo", "dock", "echo"}
	s := begin(t, o)
	s.deploy("", "shop", shop)
	s.deployTemplate("coin")
	s.call("", "shop", "add_item", args{"sku": "tea", "price": 400, "stock": 100_000})
	s.call("", "coin", "transfer", args{"to": holder("acme"), "amount": 1000 * aCoin})
	for _, name := range names {
		s.grant(dd.Producer, "main", name)
	}
	s.protect("main", ledger.Protection{Council: accountsOf(names[:4]...), Standbys: accountsOf("echo")})
	price := s.priceChange("main", 2*aCoin)
	price.Stake = true
	if err := s.Change(ctx, s.key, price); err != nil {
		t.Fatal(err)
	}
	c, machines := s.seats(names...)
	acme, id := machines["acme"], s.branchID("main")
	call := func(c repo.Call) repo.Result {
		t.Helper()
		for end := time.Now().Add(2 * time.Minute); ; {
			c.IdempotencyKey = cmp.Or(c.IdempotencyKey, fmt.Sprint(rand.Int64()))
			res, err := acme.Call(ctx, keyOf("acme"), c)
			if err == nil {
				return res
			}
			if code(err) != "AG0808" || time.Now().After(end) {
				t.Fatalf("%s: %v", c.Action, err)
			}
		}
	}
	next := func() quorum.Set {
		head, err := acme.Ledger().History().Read(acme.head("main").Head)
		if err != nil {
			t.Fatal(err)
		}
		c, _, err := validatorset.Next(acme.Ledger(), id, head)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	for name, coins := range map[string]int{"acme": 40, "bolt": 30, "cargo": 20, "dock": 1, "echo": 100} {
		call(coinCall("stake", args{"producer": holder(name), "coins": coins}))
	}
	until(t, "echo has the seat of dock", func() bool { // a missed turn delays it
		for range 4 {
			call(sells(1))
		}
		hours.Add(1)
		call(sells(1))
		return slices.Equal(next().Standbys, accountsOf("dock"))
	})

	sold := call(sells(1))
	if _, err := acme.RowsAffected(ctx, repo.Result{Branch: sold.Branch, Block: sold.Block, Transaction: sold.Transaction}); err != nil {
		t.Errorf("replaying a call whose fee went to the leader: %v", err)
	}

	var earned int64
	until(t, "bolt has made a block", func() bool {
		call(sells(1))
		earned = acme.coins("", "/fees/"+holder("bolt"))
		return earned > 0
	})
	if got := call(coinCall("collect", args{"producer": holder("bolt")})).Receipt.Rows[0][0]; got != earned-earned%30 {
		t.Errorf("the only backer of bolt gets %v of %d", got, earned)
	}

	// echo signs two ballots that contradict each other.
	now, lie := next(), quorum.Equivocation{By: accountsOf("echo")[0]}
	for i := range lie.Ballots {
		lie.Ballots[i] = simplex.Ballot{Kind: simplex.Vote, Epoch: now.Epoch, Round: 1, Block: [32]byte{byte(1 + i)}}
		var err error
		if lie.Seals[i], err = now.Sign(lie.Ballots[i], lie.By, keyOf("echo")); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range names[:3] {
		if _, err := validatorset.StoreEquivocation(machines[name].Ledger(), now, lie); err != nil {
			t.Fatal(err)
		}
	}
	until(t, "the coin knows of the lie", func() bool {
		call(sells(1))
		return acme.query("", "SELECT producer FROM coin.aergo_lie") == holder("echo")+"\n"
	})
	if _, err := acme.Call(ctx, keyOf("acme"), coinCall("stake", args{"producer": holder("echo"), "coins": 1})); code(err) != "AG0410" && code(err) != "AG0808" {
		t.Errorf("new stake for a liar: %v", err)
	}
	call(coinCall("unstake", args{"producer": holder("echo"), "coins": 100}))
	call(coinCall("unstake", args{"producer": holder("bolt"), "coins": 30}))
	hours.Add(21 * 24)
	for name, want := range map[string]int64{"echo": 95 * aCoin, "bolt": 30 * aCoin} {
		if got := call(coinCall("withdraw", args{"producer": holder(name)})).Receipt.Rows[0][0]; got != want {
			t.Errorf("the stake for %s comes back as %v, not %d", name, got, want)
		}
	}
	if got := acme.query("", "SELECT sum(amount) FROM coin.balances"); got != fmt.Sprintln(coinSupply) || slices.Contains(next().Members, lie.By) {
		t.Errorf("%s coins, and %v have seats", got, next().Members)
	}
	for _, stop := range c.stops {
		stop()
	}
	acme.verify()

	// A leader proposes the newest block with a ranking of its own.
	b, err := acme.Ledger().History().Read(acme.head("main").Head)
	if err != nil {
		t.Fatal(err)
	}
	h, conduct := b.Header, *b.Conduct
	conduct.Ranking = slices.Clone(conduct.Ranking)
	slices.Reverse(conduct.Ranking)
	h.Conduct = &conduct
	leader := names[slices.Index(accountsOf(names...), h.Producer)]
	if err := acme.proposed(h, keyOf(leader)); err == nil || !strings.Contains(err.Error(), "their stake ranks them as") {
		t.Errorf("a false ranking: %v", err)
	}
}

// proposed stores a block, and checks it as a producer does before it votes.
func (s *story) proposed(h branch.Header, key crypto.Signer) error {
	b, err := branch.NewBlock(h)
	if err != nil {
		return err
	}
	seal, err := branch.SignBlock(b, nil, key)
	if err != nil {
		return err
	}
	batch := s.Ledger().Store().NewBatch()
	defer batch.Close()
	if err := errors.Join(s.Ledger().History().Put(batch, b, seal), batch.Commit()); err != nil {
		return err
	}
	arrival, err := audit.Arriving(ctx, s.Ledger(), 1000)
	if err != nil {
		return err
	}
	defer arrival.Close()
	_, err = arrival.Block(b.ID)
	return err
}

// seats gives each producer a copy, and lets it take part.
func (s *story) seats(names ...string) (*council, map[string]*story) {
	c := &council{T: s.T, on: map[objectstore.Account]*story{}, stops: map[string]func(){}}
	at, machines := s.serve(), map[string]*story{}
	for _, name := range names {
		machines[name], _ = s.clone(keyOf(name), s.asks(at, keyOf(name)), full)
	}
	for _, name := range names {
		c.sit(name, machines[name])
	}
	s.Cleanup(func() {
		for _, stop := range c.stops {
			stop()
		}
		c.works.Wait()
	})
	return c, machines
}

// mergeByCell merges by cell, and settles all conflicts for a random side.
func (s *story) mergeByCell(rng *rand.Rand, from, into string) string {
	m, err := s.Merge(ctx, s.key, from, repo.MergeOptions{Into: into, Consistent: true})
	if err == nil && len(m.Conflicts) > 0 {
		m, err = s.Settle(ctx, s.key, into, request.Choice{Take: []merge.Side{merge.Ours, merge.Theirs}[rng.IntN(2)], GiveUp: true})
		if err != nil || len(m.Conflicts) > 0 {
			s.codeOf(err)
			s.codeOf(s.AbortMerge(into))
			return "given up"
		}
		return "settled"
	}
	return s.codeOf(err)
}

// A producer who lets a call run for free is found without executing the block.
func TestAForgedFreeCall(t *testing.T) {
	tier.Slow(t)
	s := priced(t, fixed(6804))
	s.branch("eu")
	s.call("", "shop", "sell", args{"sku": "tea", "n": 1})
	id := s.Ledger().ID()
	s.reopen(func(dir string) {
		f := newForger(t, dir)
		f.publish(f.child(f.sign(id, f.main.ID, keyOf("carol"), time.UnixMilli(f.head.Time))), s.key)
		f.must(f.batch.Commit())
		f.must(f.db.Close())
	})
	if _, err := s.Verify(ctx, audit.Options{}); err == nil || !strings.Contains(err.Error(), "has paid 0 coins, but its gas costs") {
		t.Error(err)
	}
}
