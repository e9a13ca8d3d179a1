package directory

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// node is the event loop and the host of a machine on a server.
type node struct {
	Config
	newcomer    bool // see Registry.newcomers
	abstains    bool // the log has said so
	inbox       chan inbound
	submissions chan *submission
	stopped     chan struct{}
}

type inbound struct {
	from    object.Account
	message *message
	taken   func() // lets another message of the sender wait
}

// run steps a machine until ctx ends, or the directory has no validators any more.
func (n *node) run(ctx context.Context) {
	saved, err := n.load()
	if err != nil {
		n.Log(err)
		notify.Sleep(ctx, n.RoundTime) // the caller joins again
		return
	}
	m := &machine{
		host: n, account: n.Account, interval: n.RoundTime.Milliseconds(), warn: n.Log, saved: saved,
		nonce: func() uint64 { return 1 + rand.Uint64N(math.MaxUint64) },
	}
	for in := (inbound{}); ctx.Err() == nil; {
		changed, now := n.Changed(), n.Now().UnixMilli()
		if now < m.now { // the clock was set back, which would delay all timeouts
			m.epoch = nil
		}
		wake, err := m.step(now, in.from, in.message)
		if err != nil {
			n.Log(err)
		} else if len(m.validators) == 0 {
			return
		}
		n.reportAbstention(m.saved.State.Lost > 0)
		var timeout <-chan time.Time
		if wake > 0 {
			timeout = time.After(time.Duration(max(1, wake-now)) * time.Millisecond)
		}
		submissions := n.submissions
		if m.pending != nil {
			submissions = nil
		}
		in = inbound{}
		select {
		case in = <-n.inbox:
			in.taken()
		case m.pending = <-submissions:
		case <-changed:
		case <-timeout:
		case <-ctx.Done():
		}
	}
}

func (n *node) reportAbstention(abstains bool) {
	if abstains && !n.abstains {
		n.Log(errors.New("this folder may be an old copy that lacks votes which this validator has signed, so it does not vote on the " +
			"next change of the directory. If the folder was only moved, stop the server, and run: aergo branch restore main"))
	}
	n.abstains = abstains
}

// load reads the saved votes. It marks them as lost if the folder is a copy, or has none although the account may have voted.
func (n *node) load() (votes, error) {
	v, found, err := readVotes(n.Store, n.Account)
	if err != nil {
		return v, err
	}
	if found {
		if owns, err := n.OwnsVotes(v.Place); owns || err != nil {
			return v, err
		}
	}

	head, err := n.Directory.Head()
	if err != nil {
		return v, err
	}
	parent, err := n.Directory.At(head.Block().Parent)
	if err != nil {
		return v, err
	}
	if found || !n.newcomer && slices.Contains(parent.Validators(), n.Account) {
		v.State.Lost = uint64(n.Now().UnixMilli())
	}
	return v, n.save(v)
}

func (n *node) save(v votes) (err error) {
	if v.Place, err = n.Place(); err != nil {
		return err
	}
	return n.Store.Update(func(b object.Batch) error { return writeVotes(n.Store, b, n.Account, v) })
}

func (n *node) head() (rules, error)                    { return n.Directory.Head() }
func (n *node) accept(chain []dd.SealedBlock) error     { return n.Accept(chain) }
func (n *node) sign(ballot object.Hash) ([]byte, error) { return n.Sign(ballot) }

func (n *node) after(block object.Hash) ([]dd.SealedBlock, error) {
	return n.Directory.After(block, maxCatchUp)
}

func (n *node) send(to object.Account, m message) {
	data, err := wire.Marshal(envelope{To: to, Message: m})
	if err != nil {
		n.Log(err)
		return
	}
	n.Send(to, data)
}
