package horde

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	random "math/rand/v2"
	"net/http"
	"net/url"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// ChallengePath is where a node answers witnesses.
const ChallengePath = "/-/horde"

// maxMessage is the largest size of a challenge or its response in bytes.
const maxMessage = 1 << 10

// challenge asks a node to prove that it has a block of main, and perhaps a chunk of a file. Without a salt it only asks whether
// the job's address is silent.
type challenge struct {
	Ledger objectstore.Hash
	Salt   string
	Block  int64 // its number
	File   objectstore.Hash
	At     int64 // a byte of the file
}

type challengeResponse struct {
	Proof  []byte
	Blocks int64 // of main
	Silent bool  // see holding
}

// prove returns a hash that needs the bytes of the block and the chunk. It covers the account that answers, so a node cannot pass
// the question on.
func (q challenge) prove(r *repo.Repository, account objectstore.Account) (a challengeResponse, err error) {
	l := r.Ledger()
	main, err := l.Branch("main")
	if err != nil {
		return a, err
	}
	if a.Blocks = int64(main.Number) + 1; q.Block < 0 || q.Block >= a.Blocks {
		return a, objectstore.ErrNotFound
	}
	id, err := l.History().AtNumber(main.Head, branch.Number(q.Block))
	if err != nil {
		return a, err
	}
	b, err := l.History().Read(id)
	if err != nil {
		return a, err
	}
	sum := sha256.New()
	fmt.Fprintf(sum, "%q %s %s", q.Salt, account, id)
	for _, kind := range []objectstore.Kind{objectstore.KindTransactionList, objectstore.KindReceiptList, objectstore.KindChangeList} {
		leaves, err := l.History().Leaves(b, kind)
		if err != nil {
			return a, err
		}
		for _, leaf := range leaves {
			sum.Write(leaf.Data)
			sum.Write(leaf.Beside)
		}
	}
	if !q.File.IsZero() {
		f, err := r.Files().Open(q.File)
		if err != nil {
			return a, err
		}
		part, err := f.Part(q.At)
		if err != nil {
			return a, err
		}
		sum.Write(part.Data)
	}
	a.Proof = sum.Sum(nil)
	return a, nil
}

// ServeChallenge responds to the challenge of a witness. key is the witness's public key, or nil. Only a node that holds
// the same ledger, and may read it, gets an answer.
func (n *Node) ServeChallenge(w http.ResponseWriter, r *http.Request, key []byte) {
	var q challenge
	if key == nil || json.NewDecoder(io.LimitReader(r.Body, maxMessage)).Decode(&q) != nil {
		http.NotFound(w, r)
		return
	}
	witness := keys.Account(keys.Public(key))
	n.mu.Lock()
	h := n.replicas[q.Ledger]
	known, silent := h != nil && slices.Contains(n.placed[q.Ledger], witness), h != nil && h.silent
	n.mu.Unlock()
	if !known {
		http.NotFound(w, r)
		return
	}
	var a challengeResponse
	copied, done, err := n.Host.Use(placeOf(q.Ledger))
	if err == nil {
		defer done()
		err = mayRead(copied, witness)
	}
	if err != nil {
		http.NotFound(w, r)
	} else if q.Salt != "" {
		a, err = q.prove(copied, n.account)
		defer func() { _ = json.NewEncoder(w).Encode(a) }() // the witness may have gone
	} else {
		_ = json.NewEncoder(w).Encode(challengeResponse{Silent: silent})
	}
	if err != nil {
		n.mu.Lock()
		h.lacks = true
		n.mu.Unlock()
	}
}

// mayRead fails unless an account may read main.
func mayRead(r *repo.Repository, account objectstore.Account) error {
	_, err := r.As(account).Ledger().Branch("main")
	return err
}

// serverOf returns the URL of an address without its path.
func serverOf(at sync.Address) string {
	u, _ := url.Parse(at.URL) // ParseAddress has read it
	return u.Scheme + "://" + u.Host
}

// The reasons of misses. They are the witness's own words, because everybody at the hub reads them.
var (
	errSilent = errors.New("it does not answer")
	errLacks  = errors.New("it lacks the ledger")
)

func (n *Node) sendChallenge(ctx context.Context, m Member, q challenge) (a challengeResponse, err error) {
	ctx, end := context.WithTimeout(ctx, challengeTimeout)
	defer end()
	at, err := m.At(q.Ledger)
	if err != nil {
		return a, errSilent
	}
	body, _ := json.Marshal(q) // it has only plain fields
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, serverOf(at)+ChallengePath, bytes.NewReader(body))
	if err != nil {
		return a, errSilent
	}
	got, err := n.client(at).Do(r)
	if err != nil {
		return a, errSilent
	}
	defer func() { _ = got.Body.Close() }()
	if got.StatusCode != http.StatusOK || json.NewDecoder(io.LimitReader(got.Body, maxMessage)).Decode(&a) != nil {
		return a, errLacks
	}
	return a, nil
}

// witness asks other nodes for the ledgers that they share with this one, and reports to the hub.
func (n *Node) witness(ctx context.Context) error {
	n.disconnect() // sessions may have expired
	shared := map[objectstore.Account][]objectstore.Hash{}
	var blocks, used int64
	for id, h := range n.replicas {
		blocks, used = blocks+h.number, used+h.bytes
		// A replica that is nearly full here may be full there, and that is not the other node's fault.
		if h.settled == 0 || h.released || h.bytes > h.job.Bytes/2 || !slices.Contains(n.lastPlacement[id], n.account) {
			continue
		}
		for _, account := range n.placed[id] {
			if account != n.account && slices.Contains(n.lastPlacement[id], account) {
				shared[account] = append(shared[account], id)
			}
		}
	}
	nodes := shuffled(slices.Collect(maps.Keys(shared)))
	slices.SortStableFunc(nodes, func(a, b objectstore.Account) int { // nodes that have missed are asked again
		return ledger.Rank(!n.missed[b].Ledger.IsZero()) - ledger.Rank(!n.missed[a].Ledger.IsZero())
	})
	list := []Seen{}
	for _, account := range nodes[:min(len(nodes), maxWitnessed)] {
		if seen := n.audit(ctx, n.tables.Member(account), shared[account]); seen.Asked > 0 {
			list = append(list, seen)
		}
	}
	for _, h := range n.replicas {
		h.settled = h.number
	}
	n.lastPlacement = n.placed
	text, _ := json.Marshal(list) // it has only plain fields
	err := n.Hub.Call(ctx, "report", map[string]any{"seen": string(text), "blocks": blocks, "used": used})
	n.roundStart = n.now()
	return err
}

func shuffled[T any](list []T) []T {
	random.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list
}

// audit asks a node for some of these ledgers. The challenge that the node has missed before comes first. So a node that lacks
// only a part misses in every round, once it is found out.
func (n *Node) audit(ctx context.Context, m Member, ledgers []objectstore.Hash) Seen {
	var questions []challenge
	if q, ok := n.missed[m.Account]; ok && slices.Contains(ledgers, q.Ledger) {
		questions, ledgers = append(questions, q), slices.DeleteFunc(ledgers, func(id objectstore.Hash) bool { return id == q.Ledger })
	}
	delete(n.missed, m.Account)
	for _, id := range shuffled(ledgers)[:min(len(ledgers), maxChallenges-len(questions))] {
		questions = append(questions, challenge{Ledger: id})
	}
	seen := Seen{Node: m.Account}
	for _, q := range questions {
		want, err := n.prepareChallenge(&q, m.Account)
		if err != nil {
			continue // this node cannot judge
		}
		got, err := n.sendChallenge(ctx, m, q)
		if err == nil {
			seen.Lag = max(seen.Lag, want.Blocks-max(got.Blocks, 0))
			if !bytes.Equal(got.Proof, want.Proof) {
				err = fmt.Errorf("it cannot show block #%d or a file of the ledger", q.Block)
			}
		}
		if seen.Asked++; err == nil {
			continue
		}
		if seen.Missed++; seen.Missed == 1 {
			n.missed[m.Account], seen.Why = q, err.Error()
		}
		if err == errSilent {
			break
		}
		if seen.Missed == 1 {
			seen.Why += " " + q.Ledger.Short()
		}
	}
	return seen
}

// prepareChallenge completes a challenge, and returns the expected response. It draws from what this node has had for a round: half of the time
// the newest of these blocks, because a full disk lacks that one.
func (n *Node) prepareChallenge(q *challenge, account objectstore.Account) (challengeResponse, error) {
	r, done, err := n.Host.Use(placeOf(q.Ledger))
	if err != nil {
		return challengeResponse{}, err
	}
	defer done()
	if err := mayRead(r, account); err != nil {
		return challengeResponse{}, err
	}
	if settled := n.replicas[q.Ledger].settled; q.Salt == "" {
		q.Block = min(random.Int64N(2*settled), settled-1)
		q.File, q.At = drawFile(r, settled)
	}
	q.Salt = rand.Text()
	return q.prove(r, account)
}

// drawFile draws a byte of a file that one of the first blocks of main names. It returns zero if the draw finds none.
func drawFile(r *repo.Repository, blocks int64) (name objectstore.Hash, at int64) {
	l := r.Ledger()
	names, _ := l.Files() // after an error the witness asks only for the block
	head, err := l.Resolve(fmt.Sprint("#", blocks-1))
	if len(names) == 0 || err != nil {
		return name, 0
	}
	drawn := names[random.IntN(len(names))]
	naming, _ := l.FileBlocks(drawn)
	f, err := r.Files().Open(drawn)
	if err != nil || f.Size == 0 || !slices.ContainsFunc(naming, func(b objectstore.Hash) bool { on, _ := ledger.OnLine(l.History(), b, head); return on }) {
		return name, 0
	}
	return drawn, random.Int64N(f.Size)
}
