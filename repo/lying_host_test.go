package repo_test

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// lyingHost is a shop whose blocks a host makes. early is a clone from before the lie.
type lyingHost struct {
	proposing
	host  crypto.Signer
	early *story
	swap  [2][]byte // what the host replaces in its responses
}

func beginLying(t *testing.T) *lyingHost {
	s := &lyingHost{proposing: beginProposing(t, ""), host: keyOf("host")}
	s.branch("eu") // a forger looks for it
	if err := mergerequest.Enable(ctx, s.Repository, s.key); err != nil {
		t.Fatal(err)
	}
	descriptor := sure(sign.KeyDescriptor(publicOf(s.host))).Bytes()
	s.changes(sure(change.KnownAs(s.Ledger(), descriptor, dd.HostName)))
	s.changes(sure(change.Appoint(s.Ledger(), s.Ledger().Owner(), descriptor)))
	s.early, _ = s.clone(keyOf("cat"), s, full)
	return s
}

func (s *lyingHost) changes(list []dd.Change) {
	for _, c := range list {
		if err := s.With(repo.Options{Sealer: s.host}).Change(ctx, s.key, c); err != nil {
			s.Fatal(err)
		}
	}
}

// runs lets the host run what a person has signed.
func (s *lyingHost) runs(who string, what repo.RequestBody) {
	s.Helper()
	if a := sure(s.Node(s.host).Accept(ctx, "", []request.Request{s.askedBy(keyOf(who), what)}))[0]; a.Err != nil || a.Waiting {
		s.Fatalf("%+v", a)
	}
}

func (s *lyingHost) Close() {}

func (s *lyingHost) Fetch(ctx context.Context, q sync.Request) (sync.Answer, error) {
	var response bytes.Buffer
	err := sync.Send(ctx, &response, sure(s.Node(s.host).Readable(publicOf(keyOf("cat")))), q)
	from := sync.NewReader(bytes.NewReader(bytes.ReplaceAll(response.Bytes(), s.swap[0], s.swap[1])))
	from.Live = true // as sync.Client marks every response of a server
	return sync.Answer{Reader: from, Close: s.Close}, err
}

// merges lets ben ask for a change, which alice approves and merges. Then the host rewrites the merge block.
func (s *lyingHost) merges(sql string, lie func(*cells)) {
	s.exec("ben", "idea", sql)
	s.runs("alice", repo.Approve{Source: "idea", Into: "main"})
	s.runs("cat", repo.Merge{Source: "idea", MergeOptions: repo.MergeOptions{Into: "main", NoFF: true}})
	s.forge("main", s.host, func(c *cells) *cells { lie(c); return c })
}

// comments lets ben comment. Then the host rewrites the block.
func (s *lyingHost) comments(lie func(c *cells, negate func([]byte) []byte)) {
	s.exec("ben", "idea", "CALL shop.sell('tea')")
	book := sure(mergerequest.Open(s.Repository))
	open, _, err := book.Ask(ctx, accountOf("ben"), "idea", "main", "A sale", "")
	if err != nil {
		s.Fatal(err)
	}
	s.runs("ben", open)
	s.runs("ben", sure(book.Comment(mergerequest.Request{Number: 1}, "do not merge", "")))
	s.forge(mergerequest.Branch, s.host, func(c *cells) *cells {
		lie(c, func(data []byte) []byte { return bytes.ReplaceAll(data, []byte("do not"), []byte("please")) })
		return c
	})
}

func TestEachCloneCatchesALyingHost(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const proposal, call = "UPDATE shop.item SET price = 1", "CALL shop.sell('tea')"
	for _, c := range []struct {
		name, caught string
		lie          func(s *lyingHost)
	}{
		{"an honest merge", "", func(s *lyingHost) { s.merges(proposal, func(*cells) {}) }},
		{"an honest comment", "", func(s *lyingHost) { s.comments(func(*cells, func([]byte) []byte) {}) }},
		{"another's call", "transaction", func(s *lyingHost) {
			s.runs("ben", repo.Call{Branch: "main", Contract: "shop", Action: "sell", Args: args{"sku": "tea"}})
			s.forge("main", s.host, func(c *cells) *cells {
				signature := sure(sign.Sign(s.host, sign.PurposeTransaction, c.h.Ledger, c.txs[0].ID()))
				c.txs[0].Seal = sure(sign.SealBytes(sure(sign.KeyDescriptor(publicOf(s.host))), signature))
				return c
			})
		}},
		{"a wider grant", "signature", func(s *lyingHost) {
			grant := func(role dd.Role) dd.SignedOperation {
				g := dd.Grant{Role: role, Pattern: "*", Account: accountOf("dan")}
				return sure(dd.ProposeWithMessage(sure(s.Ledger().DD().Head()), g, "", s.Ledger().Now().UnixMilli(), objectstore.Hash{1}, nil, s.key))
			}
			signed, wider := grant(dd.Reader), grant(dd.Admin)
			if err := s.Node(s.host).Apply(wider); err != nil {
				s.Fatal(err)
			}
			s.swap = [2][]byte{wider.Seal, signed.Seal} // all that the host would have
		}},
		{"a proposal without approval", "nobody with the right has approved", func(s *lyingHost) {
			s.merges(proposal, func(c *cells) { c.record.Extensions = nil })
		}},
		{"a proposal with other rows", "approved other row changes", func(s *lyingHost) {
			s.merges(proposal, func(c *cells) { c.rows[0][0].New = c.value(int64(2), int64(10)) })
		}},
		{"a protected branch without approval", "approval", func(s *lyingHost) {
			s.changes([]dd.Change{sure(change.Protection(s.Ledger(), "main", ledger.Protection{Producer: accountOf("host"), Approvals: 1}))})
			s.merges(call, func(c *cells) { c.record.Approvals, c.record.Extensions = nil, nil })
		}},
		{"a merge that nobody has asked for", "request", func(s *lyingHost) {
			s.merges(call, func(c *cells) { c.record.Request, c.record.RequestSeal = nil, nil })
		}},
		{"a changed comment", "results that differ", func(s *lyingHost) {
			s.comments(func(c *cells, negate func([]byte) []byte) { c.rows[0][0].New = negate(c.rows[0][0].New) })
		}},
		{"a changed comment with its call", "arguments", func(s *lyingHost) {
			s.comments(func(c *cells, negate func([]byte) []byte) {
				c.rows[0][0].New, c.txs[0].Arguments = negate(c.rows[0][0].New), negate(c.txs[0].Arguments)
			})
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := beginLying(t)
			c.lie(s)
			fetched, err1 := s.early.Fetch(ctx, s, repo.FetchOptions{})
			late, cloned, err2 := repo.Clone(ctx, t.TempDir(), s.Ledger().ID(), s, repo.FetchOptions{}, s.o)
			if err2 == nil {
				defer late.Close()
			}
			for how, err := range map[string]error{"a fetch": cmp.Or(err1, fetched.Err()), "a new clone": cmp.Or(err2, cloned.Err())} {
				if (err == nil) != (c.caught == "") || err != nil && !strings.Contains(err.Error(), c.caught) {
					t.Errorf("%s: %v, want %q", how, err, c.caught)
				}
			}
		})
	}
}

func TestOnlyTheOwnerNamesTheOwner(t *testing.T) {
	s := begin(t, fixed(1))
	s.grant(dd.Admin, "*", "bob")
	if _, err := s.Propose(keyOf("bob"), dd.NameOwner{Name: "nobody"}); code(err) != "AG0501" {
		t.Errorf("an admin names the owner: %v", err)
	}
	if err := s.Change(ctx, s.key, dd.NameOwner{Name: "alice"}); err != nil || s.Change(ctx, s.key, dd.NameOwner{Name: "again"}) == nil {
		t.Errorf("the owner must get a name exactly once: %v", err)
	}
	if i, _, err := s.Ledger().Identity("owner"); err != nil || i.Name != "alice" {
		t.Errorf("owner is no alias: %+v, %v", i, err)
	}
}
