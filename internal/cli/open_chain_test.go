//go:build unix

package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// openChain is two public ledgers on real servers, with a link to each other. The bank issues a coin, and has open elections.
// The shop has one producer, and is a guest of that coin. Both charge fees.
type openChain struct {
	*producers
	founders  []*machine // the validators of the bank; its owner works in the folder of the first
	candidate *machine   // a server that has no role at the bank
	shop      *machine
	env       []string // the clock and the cables of all processes

	stranger       string   // an account without a role; its key has the name stranger
	atBank, atShop *machine // the stranger's clones
}

func newOpenChain(t *testing.T) *openChain {
	c := &chaos{T: t, dir: t.TempDir(), program: "aergo", listen: "127.0.0.1:0", began: time.Now()}
	c.prepare(0)
	o := &openChain{producers: &producers{chaos: c}}
	o.skipHours(0)
	var cables []string
	for _, name := range []string{"m0", "m1", "m2", "m3", "candidate", "shop"} {
		m := &machine{chaos: c, name: name}
		c.machines, cables = append(c.machines, m), append(cables, newCable(t, m.at).Addr().String())
	}
	o.env = []string{hoursFile + "=" + filepath.Join(c.dir, "hours"), ownCables + "=" + strings.Join(cables, " ")}
	for _, m := range c.machines {
		m.env = append([]string{"AERGO_KEY=owner"}, o.env...)
	}
	o.founders, o.candidate, o.shop = c.machines[:4], c.machines[4], c.machines[5]
	o.foundLedgers()
	o.linkLedgers()
	return o
}

func (o *openChain) bank() *machine { return o.founders[0] }

// must is machine.aergo for a story that cannot go on after a failure.
func (m *machine) must(args ...string) string {
	m.Helper()
	out := m.aergo("", args...)
	if m.tell("%s: %v\n%s", m.name, args, out); m.Failed() {
		m.FailNow()
	}
	return strings.TrimSpace(out)
}

// says runs a command, whose output must have some words.
func (m *machine) says(words string, args ...string) {
	m.Helper()
	if out := m.must(args...); !strings.Contains(out, words) {
		m.Fatalf("%s: %v does not say %q:\n%s", m.name, args, words, out)
	}
}

// place returns the host and path at which the cables reach a machine, also after a restart.
func (o *openChain) place(m *machine) string {
	return fmt.Sprintf("127.0.0.1:%d/%s", slices.Index(o.machines, m)+1, m.name)
}

// address returns the address of a machine's ledger for a client.
func (o *openChain) address(m *machine) string {
	_, id, _ := strings.Cut(m.first, "#")
	return "http://" + o.place(m) + "#" + id
}

func (o *openChain) serverKey(m *machine) string {
	return filepath.Join(o.dir, m.name, ".aergo", "machine")
}

func (o *openChain) accountOf(key string) string {
	return regexp.MustCompile(`ag1\w{59}`).FindString(o.bank().must("key", "show", key))
}

func (o *openChain) foundLedgers() {
	bank := o.bank()
	if err := os.Mkdir(filepath.Join(o.dir, o.shop.name), 0o700); err != nil {
		o.Fatal(err)
	}
	bank.must("key", "new", "owner")
	for _, m := range []*machine{bank, o.shop} {
		m.must("init")
		m.must("visibility", "public", "--yes")
		m.must("contract", "new", "coin")
		m.must("deploy", "coin.sql", "--yes")
	}
	bank.must("contract", "new", "market")
	bank.must("deploy", "market.sql", "--yes")
	for _, m := range o.machines[1:5] {
		bank.must("clone", filepath.Join(o.dir, bank.name), filepath.Join(o.dir, m.name))
	}
	for _, m := range o.machines {
		m.start()
	}
	for _, m := range o.founders {
		bank.must("identity", "add", m.name, bank.must("key", "show", o.serverKey(m), "--public"))
		bank.must("grant", "machine", "--to", m.name)
		bank.must("peers", "add", m.name, m.name, "https://"+o.place(m))
	}
	bank.must("branch", "protect", "--producers", "m0,m1,m2,m3")
	bank.must("branch", "price", "main", "1", "--min-stake", "100")
	bank.must("grant", "caller", "--to", "anybody", "--contract", "coin")
	bank.must("grant", "caller", "--to", "anybody", "--contract", "market")
	bank.must("grant", "deployer", "--to", "anybody")
	for _, m := range o.founders[:3] { // the last one loses the next election
		bank.must("call", "coin.stake", "--who", "producer="+m.name, "coins=1000")
	}
}

// linkLedgers is the last thing that an admin has to do for the bridge.
func (o *openChain) linkLedgers() {
	bank := o.bank()
	_, id, _ := strings.Cut(bank.first, "#")
	o.shop.must("call", "coin.guest_of", "home="+id[:64])
	o.shop.says("their successors", "link", "add", "bank", o.address(bank), "--yes")
	bank.must("link", "add", "shop", o.address(o.shop), "--yes")
	bank.says("arrived", "send", "1000", "coin", "--to", "shop:owner")
	o.shop.must("branch", "price", "main", "1")
	o.shop.must("grant", "caller", "--to", "anybody", "--contract", "coin")
}

// welcomeStranger gives a new account 1,000 coins at the bank, and clones of both ledgers. It uses the bank's server at a founder.
func (o *openChain) welcomeStranger(founder *machine) {
	bank := o.bank()
	bank.must("key", "new", "stranger")
	o.stranger = o.accountOf("stranger")
	bank.must("call", "coin.transfer", "to="+o.stranger, "amount=1000000000000")
	clone := func(name string, of *machine) *machine {
		bank.must("clone", o.address(of), filepath.Join(o.dir, name), "--key", "stranger")
		return &machine{chaos: o.chaos, name: name, env: append([]string{"AERGO_KEY=stranger"}, o.env...)}
	}
	o.atBank, o.atShop = clone("stranger-bank", founder), clone("stranger-shop", o.shop)
	o.atBank.must("link", "add", "shop", o.address(o.shop))
	o.atShop.must("link", "add", "bank", o.address(founder))
}

func (o *openChain) blocks(n int) {
	for range n {
		o.bank().must("call", "aergo_link.wake")
	}
}

// sits reports whether a server is a validator of the bank's next block.
func (o *openChain) sits(m *machine) bool {
	account := o.accountOf(o.serverKey(m))
	sitting := regexp.MustCompile(`sitting[^·\n]*`).FindString(o.bank().must("status"))
	return strings.Contains(sitting, m.name) || strings.Contains(sitting, account[:8])
}

// elect lets the candidate stand, backs it with the stranger's stake, and skips hours until it has replaced the last founder.
func (o *openChain) elect() {
	key := o.serverKey(o.candidate)
	account := o.accountOf(key)
	o.atBank.must("call", "coin.transfer", "--server", o.address(o.bank()), "to="+account, "amount=5000000000")
	o.atBank.must("call", "coin.stand", "--server", o.address(o.bank()), "--key", key,
		"address=https://"+o.place(o.candidate), "public_key="+o.bank().must("key", "show", key, "--public"))
	o.atBank.must("call", "coin.stake", "--server", o.address(o.bank()), "producer="+account, "coins=200")
	o.await("the candidate is a standby", func() bool { return strings.Contains(o.bank().must("status"), "standby ag1") })
	o.await("the candidate is elected", func() bool {
		o.blocks(5) // each validator must have led a round
		o.skipHours(1)
		o.blocks(1)
		return o.sits(o.candidate)
	})
}

// number returns the result of a query at a server.
func (o *openChain) number(m *machine, sql string) int64 {
	n, err := strconv.ParseInt(o.column(m, sql)[0], 10, 64)
	if err != nil {
		o.Fatal(err)
	}
	return n
}

// coins returns the sum of what accounts hold in both ledgers.
func (o *openChain) coins() int64 {
	const held = "SELECT sum(amount) FROM coin.balances WHERE holder NOT LIKE '/ledger/%'"
	return o.number(o.bank(), held) + o.number(o.shop, held)
}

const guestbook = `DIALECT 2;
CREATE TABLE entry (guest TEXT PRIMARY KEY);
CREATE ACTION sign() PUBLIC AS BEGIN INSERT INTO entry VALUES (@caller); END;
`

// deployAndOffer lets the stranger deploy a guestbook at the bank, and offer its source. It returns the name of the contract.
func (o *openChain) deployAndOffer() string {
	if err := os.WriteFile(filepath.Join(o.dir, o.atBank.name, "guestbook.sql"), []byte(guestbook), 0o600); err != nil {
		o.Fatal(err)
	}
	deployed := o.atBank.must("deploy", "guestbook.sql", "--server", o.address(o.bank()), "--yes")
	o.atBank.says("on offer", "market", "offer", "guestbook.sql", "--price", "40", "--server", o.address(o.bank()))
	return regexp.MustCompile(`by_\w+_guestbook`).FindString(deployed)
}

// newCustomer returns the own ledger of a second account without a role, which has 100 coins at the bank.
func (o *openChain) newCustomer() *machine {
	bank := o.bank()
	bank.must("key", "new", "customer")
	bank.must("call", "coin.transfer", "to="+o.accountOf("customer"), "amount=100000000000")
	bank.must("init", filepath.Join(o.dir, "customer"), "--key", "customer")
	return &machine{
		chaos: o.chaos,
		name:  "customer",
		env:   append([]string{"AERGO_KEY=customer"}, o.env...),
	}
}

// TestAStrangerOnAnOpenChain is the story of an account without a role, which deploys, sells and bridges coins across an election. After
// the links are made, no admin changes them.
func TestAStrangerOnAnOpenChain(t *testing.T) {
	tier.Slow(t)
	o := newOpenChain(t)
	server := o.founders[1]
	o.welcomeStranger(server)
	customer := o.newCustomer()
	supply := o.coins()

	// A customer orders the stranger's contract before the election, and gets it afterwards.
	personal := o.deployAndOffer()
	buy := []string{"market", "buy", "guestbook", "--server", o.address(o.bank()), "--yes"}
	customer.aergo("AG0480", buy...)

	// The stranger has no coins for the shop's fees yet, until somebody sponsors all strangers there.
	o.atBank.says("sponsor account=anybody", "send", "50", "coin", "--to", "shop:stranger", "--within", "24h")
	o.shop.must("call", "coin.sponsor", "account=anybody", "amount=100000000000")

	// The stranger's server is down while the elected validator is listed, so that handover must come from another server.
	o.elect()
	server.stop(syscall.SIGKILL)
	o.await("the directory lists the new validator", func() bool { return strings.Contains(o.bank().must("status"), "standby m3") })
	o.blocks(3)
	server.start()
	o.await("the server has caught up", func() bool {
		const newest = "SELECT max(number) FROM log()"
		return o.number(server, newest) == o.number(o.bank(), newest)
	})

	o.atBank.says("Delivered", "market", "deliver", "guestbook.sql", "--server", o.address(server))
	customer.says("has paid the seller", buy...)
	customer.says("+1 row in entry", "call", "guestbook.sign")
	customer.must("call", personal+".sign", "--server", o.address(server))
	if guests := o.column(server, "SELECT guest FROM "+personal+".entry"); !slices.Equal(guests, []string{o.accountOf("customer")}) {
		t.Errorf("the stranger's contract has the guests %q", guests)
	}

	o.atBank.says("arrived", "link", "relay")
	trusted := o.shop.must("link")
	if !strings.Contains(trusted, o.accountOf(o.serverKey(o.candidate))) || strings.Contains(trusted, o.accountOf(o.serverKey(o.founders[3]))) {
		t.Fatalf("after the election, the shop has the link\n%s", trusted)
	}
	o.atShop.must("fetch")
	for range 2 { // the coins leave once
		o.atShop.says("arrived", "send", "20", "coin", "--to", "bank:stranger", "--reference", "home")
	}
	o.atShop.aergo("AG0103", "send", "21", "coin", "--to", "bank:stranger", "--reference", "home")

	// Coins for a shop that is down come back after their deadline.
	o.shop.stop(syscall.SIGKILL)
	o.atBank.says("refunded unless", "send", "7", "coin", "--to", "shop:stranger")
	o.skipHours(2)
	o.shop.start()
	o.atBank.says("came back", "link", "relay")
	o.atShop.says("No transfers are pending", "link", "relay")

	o.atShop.aergo("AG0501", "call", "aergo_link.wake")
	if !strings.Contains(o.plan[len(o.plan)-1], "not open to anybody") {
		t.Error("a stranger may call more of aergo_link than head")
	}
	if held := o.number(o.shop, "SELECT amount FROM coin.balances WHERE holder = '"+o.stranger+"'"); held != 30e9 || o.coins() != supply {
		t.Errorf("the stranger has %d at the shop, and %d coins have become %d", held, supply, o.coins())
	}
	o.bank().must("verify", "--full")
	o.shop.must("verify", "--full")
}
