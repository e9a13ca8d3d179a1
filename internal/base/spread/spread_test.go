package spread

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

var accounts = []object.Account{"a", "b", "c", "d", "e", "f"}

func fileNumber(n int) object.Hash { return sha256.Sum256(fmt.Append(nil, n)) }

func TestKeepers(t *testing.T) {
	six, five := Placement{Copies: 2, Peers: accounts}, Placement{Copies: 2, Peers: accounts[1:]}
	shares := map[object.Account]int{}
	for n := range 3000 {
		file := fileNumber(n)
		for _, keeper := range six.Keepers(file) {
			shares[keeper]++
			if keeper != "a" && !slices.Contains(five.Keepers(file), keeper) {
				t.Fatalf("the removal of a takes file %d from %s", n, keeper)
			}
		}
	}
	for _, peer := range accounts {
		if shares[peer] < 900 || shares[peer] > 1100 {
			t.Errorf("%s keeps %d of 3000 files", peer, shares[peer])
		}
	}

	file := fileNumber(0)
	if got := fmt.Sprint(six.Ranked(file)); got != "[e a d b c f]" {
		t.Errorf("the order is %s, but peers of all releases must agree on it", got)
	}
	if six.MayDrop("unlisted", file, accounts) {
		t.Error("a replica that is not a peer may drop")
	}
	for _, p := range []Placement{{Copies: 0, Peers: accounts}, {Copies: 6, Peers: accounts}, {Copies: 7, Peers: accounts}} {
		if slices.ContainsFunc(accounts, func(peer object.Account) bool { return p.MayDrop(peer, file, accounts) }) {
			t.Errorf("with %d copies, one of six peers may drop", p.Copies)
		}
	}
}

// simulatedPeer is a server. A kill ends only its round.
type simulatedPeer struct {
	account   object.Account
	directory Placement
	hasFile   bool
	side      int // of a partition
	round     *round
}

// round is an attempt to drop the file. The peer's directory may change meanwhile.
type round struct {
	placement Placement
	provers   []object.Account
}

// exchange is a challenge on its way. It takes three steps: the keeper reads its directory, it reads the file, and the proof arrives.
type exchange struct {
	from, to *simulatedPeer
	round    *round
	steps    int
}

// world has one file, and peers that each know any of some directories.
type world struct {
	*rand.Rand
	file        object.Hash
	peers       []*simulatedPeer
	directories []Placement
	exchanges   []*exchange
	least       int // no directory asks for fewer copies
	drops       int
}

func newWorld(random *rand.Rand) *world {
	w := &world{Rand: random, file: fileNumber(random.Int()), least: 1 + random.IntN(2)}
	all := accounts[:w.least+1+w.IntN(3)]
	for range 3 {
		listed := slices.DeleteFunc(slices.Clone(all), func(object.Account) bool { return w.IntN(4) == 0 })
		w.directories = append(w.directories, Placement{Copies: w.least + w.IntN(4)/3, Peers: listed})
	}
	for i, account := range all {
		w.peers = append(w.peers, &simulatedPeer{account: account, directory: w.directories[0], hasFile: i < w.least})
	}
	return w
}

func (w *world) step() {
	p := w.peers[w.IntN(len(w.peers))]
	switch n := w.IntN(100); {
	case n < 12 && len(w.exchanges) < 3:
		p.round = &round{placement: p.directory}
		for _, keeper := range p.directory.Keepers(w.file) {
			w.exchanges = append(w.exchanges, &exchange{from: p, to: w.peers[slices.Index(accounts, keeper)], round: p.round})
		}
	case n < 16:
		if p.round != nil && p.hasFile && p.round.placement.MayDrop(p.account, w.file, p.round.provers) {
			p.hasFile, p.round = false, nil
			w.drops++
		}
	case n < 28: // a directory reaches most peers
		directory := w.directories[w.IntN(len(w.directories))]
		for _, other := range w.peers {
			if w.IntN(4) > 0 {
				other.directory = directory
			}
		}
	case n < 29:
		p.side = w.IntN(6) / 5
	case n < 30: // a kill
		p.round = nil
	case n < 42:
		source := w.peers[w.IntN(len(w.peers))]
		p.hasFile = p.hasFile || source.hasFile && source.side == p.side
	case len(w.exchanges) > 0:
		if i := w.IntN(len(w.exchanges)); !w.exchanges[i].advance(w.file) {
			w.exchanges = slices.Delete(w.exchanges, i, i+1)
		}
	}
}

// advance takes the next step, and reports whether there is another one.
func (e *exchange) advance(file object.Hash) bool {
	e.steps++
	switch {
	case e.from.side != e.to.side:
		return false
	case e.steps == 1:
		return e.to.directory.MayProve(e.to.account, file, e.round.placement.ID())
	case e.steps == 2:
		return e.to.hasFile
	}
	e.round.provers = append(e.round.provers, e.to.account)
	return false
}

// TestNoCopyIsLost checks that a file always has as many copies as the directory with the fewest asks for.
func TestNoCopyIsLost(t *testing.T) {
	first, drops := seed.New(t), 0
	for run := range uint64(400) {
		w := newWorld(rand.New(rand.NewPCG(first, run)))
		for step := range 600 {
			w.step()
			holders := slices.DeleteFunc(slices.Clone(w.peers), func(p *simulatedPeer) bool { return !p.hasFile })
			if len(holders) < w.least {
				t.Fatalf("run %d, step %d: the file has %d copies, not %d", run, step, len(holders), w.least)
			}
		}
		drops += w.drops
	}
	t.Logf("%d drops", drops)
	if drops < 200 {
		t.Error("the peers hardly drop")
	}
}
