package compat_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/host/hostapi"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// TestFreezeEngine3 makes an archive like testdata/ledgers-engine3.zip.
func TestFreezeEngine3(t *testing.T) {
	archive := os.Getenv("AERGO_ENGINE3_ARCHIVE")
	if archive == "" {
		t.Skip("the archive is frozen; this runs only if AERGO_ENGINE3_ARCHIVE names a file to write")
	}
	s := newShell(t)
	s.write("made", []byte(time.Now().UTC().Format(time.RFC3339)))
	s.makeTeamsHost()
	s.makeTableFiles()
	s.makeGitRemotes()
	s.makePeers()
	largeShop(s)
	s.wantFormat("shop", "3")
	if t.Failed() {
		return
	}

	packed := s.pack("made", "team-host", "team.token", "team-clone", "lists", "office", "office-clone", "plain.git", "encrypted.git", "ann", "bob", "shop")
	check(os.WriteFile(archive, packed, 0o644))
}

// TestLedgersOfEngine3 opens what release 1.3 has added to the stored data, and finishes the work that the archive has left open.
func TestLedgersOfEngine3(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, c := range []struct {
		name        string
		years, days int // after the archive was made
		checks      []func(shell)
	}{
		{"before_the_waiting_work_expires", 0, 1, []func(shell){shell.checkTeamsHost, shell.checkGitRemotes}},
		{"a_century_later", 100, 0, []func(shell){shell.checkTableFiles, shell.checkPeers, shell.checkPackedLists}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := unzip(t, stored("ledgers-engine3.zip"))
			s.makePrivate()
			made := must(time.Parse(time.RFC3339, string(s.read("made"))))
			on(t, made.AddDate(c.years, 0, c.days), func(t *testing.T) {
				s.T = t
				for _, checkPart := range c.checks {
					checkPart(s)
				}
			})
		})
	}
}

const teamsItems = "SELECT sku, price FROM shop.item ORDER BY sku"

// sql runs a statement in a folder.
func (s shell) sql(dir, statement string) {
	s.Helper()
	s.ok("-C " + dir + " sql --yes " + strings.ReplaceAll(statement, " ", "~"))
}

// initForTeam makes a team's ledger whose table shop.item has two rows.
func (s shell) initForTeam(dir string) {
	s.Helper()
	s.ok("init " + dir)
	s.sql(dir, "CREATE TABLE shop.item (sku TEXT PRIMARY KEY, price INTEGER)")
	s.ok("-C " + dir + " share --team --yes")
	s.sql(dir, "INSERT INTO item VALUES ('tea', 400), ('mint', 300)")
}

// makeTeamsHost leaves a host with a team's ledger, a bot's token and a merge request. In the clone of the editor Ben, work waits.
func (s shell) makeTeamsHost() {
	host, link := s.newHost("team-host")
	address := host.url + "/acme/shop"
	s.ok("join " + link + " --name acme")
	s.initForTeam("team")
	s.ok("-C team publish " + address)
	invitation := s.field("-C team invite ben --role editor", "link")
	s.ok("join --key ben " + invitation)
	secret := s.field("-C team token new bot --propose", "secret")
	s.write("team.token", []byte(secret))

	s.ok("clone --key ben " + address + " team-clone")
	s.ok("-C team-clone switch -c cheaper")
	s.sql("team-clone", "UPDATE item SET price = 250 WHERE sku = 'mint'")
	s.ok("-C team-clone request open --title Cheaper")
	s.ok("-C team request changes 1 -m Explain")
	s.ok("-C team-clone switch main")
	s.ok("-C team-clone pull")
	host.stop()

	s.sql("team-clone", "UPDATE item SET price = 450 WHERE sku = 'tea'")
	s.sql("team-clone", "INSERT INTO item VALUES ('rum', 900)")
	s.wantRows("team-clone", teamsItems, "mint,300", "rum,900", "tea,450")
}

// checkTeamsHost starts no server, because sockets would stop virtual time. It carries the waiting work to the host in a file.
func (s shell) checkTeamsHost() {
	const hosted = "team-host/acme/shop"
	s.wantRows(hosted, teamsItems, "mint,300", "tea,400")
	s.ok("-C team-clone request -o ../waiting.request")
	waiting := must(request.Decode(s.read("waiting.request")))
	s.ok("-C team-host branch restore --all") // The folders have moved.

	h := must(tenant.Open(s.path("team-host"), tenant.Settings{}, slog.New(slog.DiscardHandler)))
	check(h.UseProducerKey())
	tokens := must(hostapi.New(h).Tokens("acme/shop", "bot"))
	must(token.Match(tokens, "bot", string(s.read("team.token"))))
	r, done, err := h.Use("acme/shop")
	check(err)
	for _, answer := range must(r.Run(s.Context(), h.Key, waiting...)) {
		check(answer.Err)
	}
	done()
	check(h.Close())

	s.ok("-C team-clone remote add origin " + s.path(hosted))
	s.ok("-C team-clone pull")
	for _, dir := range []string{hosted, "team-clone"} {
		s.wantRows(dir, teamsItems, "mint,300", "rum,900", "tea,450")
		s.ok("-C " + dir + " verify --full")
	}
	s.ok("-C "+hosted+" dd show", "engine 3")
	s.ok("-C "+hosted+" request show 1", "Cheaper", "Explain")
}

// goodsFile returns a CSV file whose order, separator, quotes, decimals and line ends the ledger must keep.
func goodsFile(tea, mint, rum string) []byte {
	return fmt.Appendf(nil, "\ufeffcode;name;price\r\nT;\"Tea\";%s\r\nM;Mint;%s\r\n\r\nR;Rum;%s\r\n", tea, mint, rum)
}

// makeTableFiles leaves a tracked CSV file, and a merge of it in which one of two conflicts is resolved.
func (s shell) makeTableFiles() {
	s.ok("init lists")
	s.write("lists/goods.csv", goodsFile("4.50", "3.00", "9.00"))
	s.ok("-C lists track goods.csv")
	s.ok("-C lists switch -c sale")
	s.write("lists/goods.csv", goodsFile("3.50", "2.00", "8.10"))
	s.ok("-C lists commit -m Sale")
	s.ok("-C lists switch main")
	s.write("lists/goods.csv", goodsFile("4.80", "3.20", "9.00"))
	s.ok("-C lists commit -m Dearer")
	s.fails("-C lists merge sale", "2 conflicts")
	s.fails("-C lists resolve --ours goods.goods[T].price", "1 conflict")
}

func (s shell) checkTableFiles() {
	s.ok("-C lists branch restore --all") // The folder has moved.
	s.fails("-C lists conflicts --json", "goods[M].price")
	s.ok("-C lists resolve --theirs goods.goods[M].price")
	s.wantRows("lists", "SELECT code, price FROM goods.goods ORDER BY code", "M,2", "R,8.1", "T,4.8")
	s.wantFile("lists/goods.csv", goodsFile("4.80", "2.00", "8.10"))

	s.write("lists/goods.csv", goodsFile("5.00", "2.00", "8.10"))
	s.ok("-C lists commit -m Late")
	s.ok("-C lists verify --full")
	s.ok("clone lists lists-clone")
	s.ok("-C lists-clone checkout goods goods.csv")
	s.wantFile("lists-clone/goods.csv", goodsFile("5.00", "2.00", "8.10"))
}

func (s shell) wantFile(name string, want []byte) {
	s.Helper()
	if got := s.read(name); !bytes.Equal(got, want) {
		s.Errorf("%s has %q, want %q", name, got, want)
	}
}

// makeGitRemotes leaves a ledger in a plain and in an encrypted Git repository. One change of Ben waits in the plain one, and one in his clone.
func (s shell) makeGitRemotes() {
	for _, name := range []string{"plain.git", "encrypted.git"} {
		command := exec.CommandContext(s.Context(), "git", "init", "--quiet", "--bare", "--template=", s.path(name))
		check(command.Run())
	}
	s.initForTeam("office")
	s.ok("-C office identity add ben ben")
	s.ok("-C office grant editor --to ben")
	s.ok("-C office push ../plain.git")
	s.ok("-C office push ../encrypted.git --encrypt --recipient ben")

	s.ok("clone --key ben plain.git office-clone")
	s.sql("office-clone", "UPDATE item SET price = 450 WHERE sku = 'tea'")
	s.ok("-C office-clone push")
	s.sql("office-clone", "INSERT INTO item VALUES ('rum', 900)")
	for _, dir := range []string{"office", "office-clone"} {
		check(os.RemoveAll(s.path(dir + "/.aergo/git-remotes"))) // It is a cache for the present paths of the remotes.
	}
}

func (s shell) checkGitRemotes() {
	s.ok("clone --key ben --verify full encrypted.git decrypted")
	s.wantRows("decrypted", teamsItems, "mint,300", "tea,400")
	s.fails("clone --key bob encrypted.git stolen", "AG0922")

	s.ok("-C office branch restore --all") // The folder has moved.
	for _, dir := range []string{"office", "office-clone"} {
		s.ok("-C " + dir + " remote add origin " + s.path("plain.git"))
	}
	s.wantRows("office-clone", teamsItems, "mint,300", "rum,900", "tea,450")
	s.wantRows("office", teamsItems, "mint,300", "tea,400")
	s.ok("-C office pull")
	s.wantRows("office", teamsItems, "mint,300", "tea,450")

	s.ok("-C office-clone push")
	s.ok("-C office pull")
	s.ok("-C office push")
	s.ok("-C office-clone pull")
	s.ok("clone --verify full plain.git from-git")
	for _, dir := range []string{"office", "office-clone", "from-git"} {
		s.wantRows(dir, teamsItems, "mint,300", "rum,900", "tea,450")
	}
}

// makePeers leaves the peers Ann and Bob with a branch of Ben. While Ann was away, Ben has signed another name for it, which Bob has stored.
func (s shell) makePeers() {
	const serve = " serve --gossip localhost:0"
	s.initForTeam("ann")
	servers := map[string]server{"ann": s.daemon("-C ann" + serve + " --gossip-key " + s.path("gossip.key"))}
	for _, name := range []string{"ben", "bob"} {
		link := s.field("-C ann invite "+name+" --role editor --peer", "link")
		s.ok("clone --key " + name + " " + link + " " + name)
		servers[name] = s.daemon("-C " + name + serve)
	}
	s.awaitOutput("-C bob sync", "as ben")

	s.ok("-C ben switch -c draft")
	s.sql("ben", "INSERT INTO item VALUES ('rum', 900)")
	s.ok("-C ben push -u")
	s.awaitOutput("-C ann branch", "draft")
	s.awaitOutput("-C bob branch", "draft")

	servers["ann"].stop()
	s.ok("-C ben branch -m final")
	s.awaitOutput("-C bob branch", "final")
	servers["ben"].stop()
	servers["bob"].stop()
	check(os.Remove(s.path("bob/.aergo/config.toml"))) // It has the full path of the gossip key.
}

// awaitOutput repeats a line until it prints a text.
func (s shell) awaitOutput(line, want string) {
	s.Helper()
	s.await("aergo "+line+" prints "+want, func() bool {
		status, out := s.run(line)
		return status == 0 && strings.Contains(out, want)
	})
}

// checkPeers lets Ann fetch from Bob as a peer. Bob has not created the branch, so only Ben's signature can make her rename it.
func (s shell) checkPeers() {
	s.ok("-C ann branch", "draft")
	ann := must(repo.Open(s.path("ann"), repo.Options{}))
	bob := must(repo.OpenFolder(s.path("bob"), owner, repo.Options{}))
	must(ann.Fetch(sync.AsPeer(s.Context()), bob, repo.FetchOptions{}))
	bob.Close()
	check(ann.Close())

	for _, dir := range []string{"-C ann ", "-C bob "} {
		s.ok(dir+"query SELECT~price~FROM~item~WHERE~sku='rum' --at final --format csv", "900")
		s.fails(dir+"show draft", "AG0223")
		s.ok(dir + "verify --full")
	}
}

func (s shell) checkPackedLists() {
	s.ok("-C shop verify --full")
	s.ok("-C shop "+countItems, "2000,4000")
	s.ok("-C shop "+countItems+" --at main^", "2000,2000")
}
