package repo_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	syncing "github.com/aergo-git/aergo-git/sync"
)

// lyingLeader is a producer who gives other results when he merges, one lie after another.
type lyingLeader struct {
	*testing.T
	*story
	mu     sync.Mutex
	left   []func(c *cells)
	false  map[simplex.ID]simplex.Proposal // by the honest block
	votes  int                             // that others gave him
	merges int                             // that he proposed
	calls  bool                            // he lies about blocks of calls instead
}

// says is council.says.
func (l *lyingLeader) says(name string, message []byte) []byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	var m said
	if err := wire.Unmarshal(message, &m); err != nil {
		l.T.Error(err)
	}
	if name != "dock" {
		for _, v := range m.votes() {
			for _, p := range l.false {
				if v.Kind == simplex.Vote && v.Block == p.Block {
					l.votes++
				}
			}
		}
		return message
	}
	if len(l.left) > 0 {
		m.Requests = nil // else the others would merge
	}
	if m.Message != nil {
		if p := m.Message.Proposal; p != nil && p.Block != p.Parent {
			if _, did := l.false[p.Block]; !did && len(l.left) > 0 {
				l.lie(*p)
			}
			if p, lies := l.false[p.Block]; lies {
				m.Message.Proposal = &p
			}
		}
		for i, v := range m.Message.Votes {
			if p, lies := l.false[v.Block]; lies {
				v.Block = p.Block
				v.Sig = l.sign(v.Ballot)
				m.Message.Votes[i] = v
			}
		}
	}
	data, err := wire.Marshal(m)
	if err != nil {
		l.T.Error(err)
	}
	return data
}

func (m said) votes() []simplex.Signed {
	if m.Message == nil {
		return nil
	}
	return m.Message.Votes
}

func (l *lyingLeader) sign(b simplex.Ballot) []byte {
	id := l.head("main")
	head, err := l.Ledger().History().Read(id.Head)
	if err != nil {
		l.T.Fatal(err)
	}
	by, _, err := validatorset.Next(l.Ledger(), id.ID, head)
	if err == nil {
		var sig []byte
		if sig, err = by.Sign(b, keys.Account(keyOf("dock")), keyOf("dock")); err == nil {
			return sig
		}
	}
	l.T.Fatal(err)
	return nil
}

// lie makes another block of a merge.
func (l *lyingLeader) lie(p simplex.Proposal) {
	honest, err := l.Ledger().History().Read(objectstore.Hash(p.Block))
	if err != nil {
		l.T.Fatal(err)
	}
	if honest.MergeRecord.IsZero() != l.calls {
		return
	}
	db := l.Ledger().Store().Over()
	f := &forger{t: l.T, db: db, batch: tampering{db.NewBatch()}, engine: l.Ledger().Engine()}
	f.main, err = branch.Lookup(db, "main")
	f.must(err)
	id, err := branch.Head(db, f.main.ID)
	f.must(err)
	f.head, err = branch.Read(db, id)
	f.must(err)
	c := f.block(honest)
	l.left[0](c)
	l.left, l.merges = l.left[1:], l.merges+1
	made := c.put(keyOf("dock"))
	f.must(f.batch.Commit())
	what := syncing.Readable{Store: db, History: branch.Distrusting(db)}
	for _, part := range l.Ledger().Parts() {
		what.Directories = append(what.Directories, part.Directory)
	}
	_, descriptor, err := db.Get(f.main.ID)
	f.must(err)
	what.Heads = []syncing.Head{{Name: "main", Descriptor: descriptor, Block: made}}
	var body bytes.Buffer
	f.must(syncing.Send(ctx, &body, what, syncing.Request{Directory: []objectstore.Hash{honest.Directory}, Blocks: honest.Parents}))
	l.false[p.Block] = simplex.Proposal{Round: p.Round, Block: simplex.ID(made), Parent: p.Parent, ParentRound: p.ParentRound, Body: body.Bytes()}
}

// TestALyingLeaderMerges: a producer merges with other results than the rules give. Nobody votes for his blocks, and the others go on.
func TestALyingLeaderMerges(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		dock := machines["dock"]
		dock.works(s, "eu", "main", 10, 20)
		l := &lyingLeader{T: t, story: dock, false: map[simplex.ID]simplex.Proposal{}, left: []func(c *cells){
			func(c *cells) { // he leaves a sale out
				c.record.Verdicts, c.txs, c.receipts, c.rows = c.record.Verdicts[:1], c.txs[:1], c.receipts[:1], c.rows[:1]
			},
			func(c *cells) { // a sale takes less from the stock
				last := &c.rows[1][slices.IndexFunc(c.rows[1], func(r sqlcontract.RowChange) bool { return bytes.Contains(r.Key, []byte("item")) })]
				last.New = c.value(int64(400), int64(99))
			},
			func(c *cells) { // he merges the first block of the source as a part, without its sale: no transaction is left to execute
				c.record.Asked, c.record.Source = c.record.Source, sure(dock.Ledger().Resolve("eu~1"))
				c.h.Parents, c.h.Generation = []objectstore.Hash{c.h.Parents[0], c.record.Source}, c.h.Generation-1
				c.record.Verdicts, c.txs, c.receipts, c.rows = c.record.Verdicts[:0], nil, nil, nil
			},
			func(c *cells) { // nobody has asked for it
				c.record.RequestSeal = slices.Clone(c.record.RequestSeal)
				c.record.RequestSeal[len(c.record.RequestSeal)-3] ^= 1
			},
		}}
		lies := len(l.left)
		c.mu.Lock()
		c.says = l.says
		c.mu.Unlock()
		if _, err := dock.Merge(ctx, s.key, "eu", repo.MergeOptions{Into: "main", Disclose: true}); err != nil {
			t.Errorf("the honest merge: %v", err)
		}
		c.stands(machines, "70")
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.merges != lies || l.votes > 0 {
			t.Errorf("%d of %d false merges were proposed, and got %d votes", l.merges, lies, l.votes)
		}
		for _, name := range []string{"acme", "bolt", "cargo"} {
			machines[name].verify()
		}
	})
}

// TestFalseCallsGetNoVote: a leader proposes blocks of calls that differ from their execution.
func TestFalseCallsGetNoVote(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		_, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		l := &lyingLeader{T: t, story: machines["dock"], calls: true, false: map[simplex.ID]simplex.Proposal{}, left: []func(c *cells){
			func(c *cells) { c.rows[0] = nil },
			func(c *cells) { c.receipts[0].Gas++ },
			func(c *cells) { // the results stay right
				c.h.Time++
				c.txs[0].Seal = slices.Clone(c.txs[0].Seal)
				c.txs[0].Seal[len(c.txs[0].Seal)-3] ^= 1
			},
		}}
		c.mu.Lock()
		c.says = l.says
		c.mu.Unlock()
		for range 16 {
			sure(machines["acme"].Call(ctx, keyOf("acme"), sells(1)))
		}
		c.stands(machines, "84")
		l.mu.Lock()
		defer l.mu.Unlock()
		if len(l.left) > 0 || l.votes > 0 {
			t.Errorf("%d false blocks were not proposed, and the others got %d votes", len(l.left), l.votes)
		}
		machines["acme"].verify()
	})
}

// TestTheOthersMerge: the machine where somebody asks for a merge makes no blocks and does not vote. The others get the source from it,
// and merge.
func TestTheOthersMerge(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		acme := machines["acme"]
		c.mu.Lock()
		c.says = func(name string, message []byte) []byte {
			var m said
			if err := wire.Unmarshal(message, &m); err != nil {
				t.Error(err)
			}
			if name == "acme" && m.Message != nil {
				m.Message = nil
				message, _ = wire.Marshal(m)
			}
			return message
		}
		c.mu.Unlock()
		acme.works(s, "eu", "main", 10, 20)
		if _, err := acme.Merge(ctx, s.key, "eu", repo.MergeOptions{Into: "main", Disclose: true}); err != nil {
			t.Errorf("the merge: %v", err)
		}
		c.stands(machines, "70")
		acme.works(s, "us", "main", 5)
		soon, cancel := context.WithTimeout(ctx, 5*repo.RoundTime)
		defer cancel()
		if _, err := acme.CherryPick(soon, s.key, "us", repo.PickOptions{Into: "main", Disclose: true}); code(err) != "AG0808" {
			t.Errorf("a cherry-pick whose call nobody else has: %v", err)
		}
	})
}

// TestAWriterCrowdsNoMergeOut: somebody who may not merge asks for as many merges as the producers look at, of blocks that never come.
// He chooses small ids, which are read first.
func TestAWriterCrowdsNoMergeOut(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		mallory := keyOf("mallory")
		s, c, machines := gatherLate(t, repo.Options{}, func(s *story) { s.grant(dd.Writer, "main", "mallory") }, "acme", "bolt", "cargo", "dock")
		acme := machines["acme"]
		m := request.Merging{Version: 1, Ledger: acme.Ledger().ID(), Branch: acme.head("main").ID, Account: keys.Account(mallory), Created: time.Now().UnixMilli()}
		state, err := acme.Ledger().DD().Head()
		if err != nil {
			t.Fatal(err)
		}
		var list []request.Request
		for i := uint64(1); len(list) < 64; i++ {
			binary.BigEndian.PutUint64(m.Source[:], i)
			data, err := wire.Marshal(m)
			if q := request.New(request.Merge, data); err == nil && q.ID()[0] == 0 {
				q.Signatures = make([]dd.Signature, 1)
				q.Signatures[0], err = state.SignFor(m.Account, request.Status{Request: q}.Purpose(), q.ID(), mallory)
				list = append(list, q)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		answers, err := acme.Node(acme.key).Accept(ctx, m.Account, list)
		if err != nil || code(answers[0].Err) != "AG0501" {
			t.Errorf("his merge waits: %v, %v", answers[0].Err, err)
		}
		acme.works(s, "eu", "main", 10, 20)
		if _, err := acme.Merge(ctx, s.key, "eu", repo.MergeOptions{Into: "main", Disclose: true}); err != nil {
			t.Fatalf("the owner's merge: %v", err)
		}
		c.stands(machines, "70")
	})
}

// A producer of main forwards a call that waits for another branch, as if it were for main. The others neither refuse nor delete it.
func TestAProducerDropsNoCallOfAnotherBranch(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, _, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		acme, call := machines["acme"], sells(1)
		call.Branch = "eu"
		if _, err := acme.CreateBranch(call.Branch, "", s.key, false); err != nil {
			t.Fatal(err)
		}
		q := acme.askedBy(s.key, call)
		_, err := acme.Keep(q)
		data, err2 := q.Bytes()
		message, err3 := wire.Marshal(map[int]any{1: acme.head("main").ID, 3: [][]byte{data}})
		liar, err4 := keys.PublicKey(keyOf("dock"))
		if err := errors.Join(err, err2, err3, err4); err != nil {
			t.Fatal(err)
		}
		for range 8 { // so that acme leads a round
			if err := acme.Node(keyOf("acme")).Hear(liar, message); err != nil {
				t.Fatal(err)
			}
			if _, err := machines["bolt"].Call(ctx, keyOf("bolt"), sells(1)); err != nil {
				t.Fatal(err)
			}
		}
		until(t, "acme has all sales", func() bool { return acme.query("", stockOf) == "92\n" })
		if _, err := request.Stored(acme.Ledger(), q.ID()); err != nil {
			t.Errorf("the call is gone: %v", err)
		}
	})
}
