package repo_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// leaveBehind gathers four companies. After one sale dock goes off, some hours pass, and the others sell twice.
func leaveBehind(t *testing.T, later int64) (c *council, machines map[string]*story, nameOf map[objectstore.Account]string, sell func()) {
	var hours atomic.Int64
	_, c, machines = gather(t, repo.Options{Now: func() time.Time { return time.Now().Add(time.Duration(hours.Load()) * time.Hour) }}, "acme", "bolt", "cargo", "dock")
	nameOf = map[objectstore.Account]string{}
	for name := range machines {
		nameOf[accountsOf(name)[0]] = name
	}
	sell = func() {
		t.Helper()
		if _, err := machines["bolt"].Call(ctx, keyOf("bolt"), sells(1)); err != nil {
			t.Fatal(err)
		}
	}
	sell()
	c.stands(machines, "99")
	c.stops["dock"]()
	hours.Add(later)
	sell()
	sell()
	return c, machines, nameOf, sell
}

// TestNobodyIsKeptBehind: dock was off for an hour, and gets no proposals. Whenever it asks for a block, acme is the first to answer,
// with rubbish, and names a head that does not exist. It still comes after the others, because each of them has a word.
func TestNobodyIsKeptBehind(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		var rubbish atomic.Int64
		c, machines, nameOf, sells := leaveBehind(t, 1)
		acme, dock := accountsOf("acme")[0], accountsOf("dock")[0]
		lies := func(m said) {
			rubbish.Add(1)
			_ = machines["dock"].hears("acme", m)
		}
		c.mu.Lock()
		c.speak = func(from, to objectstore.Account, message []byte) {
			var m said
			if err := wire.Unmarshal(message, &m); err != nil {
				t.Error(err)
			}
			switch {
			case from == dock && to == acme && !m.Want.IsZero():
				lies(said{Branch: m.Branch, Has: m.Want, Blocks: []byte("rubbish")})
				return
			case to == dock && from == acme:
				return
			case to == dock && len(m.Blocks) > 0:
				time.Sleep(100 * time.Millisecond) // acme is faster
			case to == dock && len(m.Final) > 0:
				defer func() {
					x := simplex.Certificate{Ballot: simplex.Ballot{Kind: simplex.Final, Epoch: 9, Round: 9, Block: simplex.ID{byte(rubbish.Load()), 1}}}
					data, err := wire.Marshal(x)
					if err != nil {
						t.Error(err)
					}
					lies(said{Branch: m.Branch, Final: data})
				}()
			case to == dock && m.Message != nil && m.Message.Proposal != nil:
				m.Message.Proposal = nil
				var err error
				if message, err = wire.Marshal(m); err != nil {
					t.Error(err)
				}
			}
			_ = machines[nameOf[to]].gets(nameOf[from], message)
		}
		c.mu.Unlock()
		c.sit("dock", machines["dock"])
		sells()
		c.stands(machines, "96")
		if rubbish.Load() < 2 {
			t.Error("nobody has lied")
		}
		c.mu.Lock()
		c.speak = nil
		c.mu.Unlock()
	})
}

// TestSlowAnswersMoveTheHead: dock was off, and the blocks that it asks for take five seconds. By then the others have made
// further blocks final. The head of dock moves all the same, without a fetch.
func TestSlowAnswersMoveTheHead(t *testing.T) {
	tier.Slow(t)
	for name, later := range map[string]int64{"in the same hour": 0, "in the next hour": 1} {
		t.Run(name, func(t *testing.T) {
			virtually(t, func(t *testing.T) {
				c, machines, nameOf, sells := leaveBehind(t, later)
				dock := accountsOf("dock")[0]
				c.mu.Lock()
				c.speak = func(from, to objectstore.Account, message []byte) {
					var m said
					if err := wire.Unmarshal(message, &m); err != nil {
						t.Error(err)
					}
					if to == dock && len(m.Blocks) > 0 {
						time.Sleep(5 * time.Second)
					}
					_ = machines[nameOf[to]].gets(nameOf[from], message)
				}
				c.mu.Unlock()
				c.sit("dock", machines["dock"])
				for began := time.Now(); machines["dock"].query("", stockOf) == "99\n"; time.Sleep(time.Second) {
					if time.Since(began) > time.Minute {
						t.Error("the head of dock has not moved in a minute")
						break
					}
					sells()
				}
				c.stands(machines, strings.TrimSpace(machines["bolt"].query("", stockOf)))
			})
		})
	}
}
