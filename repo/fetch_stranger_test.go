package repo_test

import (
	"crypto"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// asked sends a request and gives all that comes as text.
func (s *story) asked(a sync.Address, key crypto.Signer, q sync.Request) string {
	s.Helper()
	answer, err := s.asks(a, key).Fetch(ctx, q)
	if err != nil {
		return "refused: " + err.Error()
	}
	defer answer.Close()
	text := ""
	for {
		m, err := answer.Next()
		if err == io.EOF {
			return text
		}
		if err != nil {
			return text + err.Error()
		}
		if b, ok := m.(sync.Block); ok {
			text += "block " + b.Is.ID.String() + "\n"
			if err := answer.Lists(func(kind objectstore.Kind, l branch.List, data []byte) error {
				text += fmt.Sprintln(kind, l.Root, len(data))
				return nil
			}); err != nil {
				return text + err.Error()
			}
			if err := answer.State(func(data, follows []byte) error {
				text += fmt.Sprintf("%x %x\n", data, follows)
				return nil
			}); err != nil {
				return text + err.Error()
			}
			continue
		}
		if h, ok := m.(sync.Head); ok {
			h.Statement, h.Seal = nil, nil // each is signed at its own time
			m = h
		}
		text += fmt.Sprintf("%T %x\n", m, m)
	}
}

// TestStrangerLearnsNothing asks with every request that could show whether something is there. Who may
// not read a ledger, or a branch of it, gets the same answer for what is there and for what is not, after the same number
// of store reads.
func TestStrangerLearnsNothing(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, fixed(95))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	for _, name := range []string{"eu", "vault"} {
		if _, err := s.CreateBranch(name, "", s.key, false); err != nil {
			t.Fatal(err)
		}
		s.register(name)
	}
	s.call("eu", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	secret := s.call("vault", "shop", "sell", args{"sku": "tea", "n": int64(2)})
	if _, err := s.Tag(ctx, s.key, "v1", "vault", ""); err != nil {
		t.Fatal(err)
	}
	s.grant(dd.Reader, "eu", "bob")
	a := s.serve()
	vault, err := s.Ledger().Branch("vault")
	if err != nil {
		t.Fatal(err)
	}
	head, err := s.Ledger().DD().Head()
	if err != nil {
		t.Fatal(err)
	}
	requests := func(id objectstore.Hash, name string) []sync.Request {
		return []sync.Request{
			{Blocks: []objectstore.Hash{id}}, {Directory: []objectstore.Hash{id}}, {Branches: []string{name}}, {Branches: []string{name + "/*"}},
			{Ledger: s.Ledger().ID(), Branches: []string{name, "eu"}, Blocks: []objectstore.Hash{id}},
			{Shallow: &sync.Shallow{States: []sync.Known{{Block: id, Number: 4}}}}, {Shallow: &sync.Shallow{Blocks: 1, States: []sync.Known{{Block: id, Number: 4, After: []byte{1}}}}},
			{Branches: []string{name}, Shallow: &sync.Shallow{Contract: "shop"}},
		}
	}
	there, not := requests(secret.Block, "vault"), requests(hashOf("nothing"), "nowhere")
	for i := range there {
		for who, key := range map[string]crypto.Signer{"nobody": nil, "mallory": keyOf("mallory"), "bob": keyOf("bob")} {
			counted := func(q sync.Request) string {
				s.asked(a, key, q) // some things are read once
				before := s.Ledger().Store().Reads()
				text := s.asked(a, key, q)
				return fmt.Sprintf("%s\nafter %d reads", text, s.Ledger().Store().Reads()-before)
			}
			is, none := counted(there[i]), counted(not[i])
			if is != none {
				t.Errorf("%s asks %+v and gets\n%.300s\nand for what does not exist\n%.300s", who, there[i], is, none)
			}
			if who != "bob" && !strings.HasPrefix(is, "there is no such ledger") && !strings.HasPrefix(is, "refused: there is no such ledger") {
				t.Errorf("%s gets %.300s", who, is)
			}
		}
	}
	// The whole of what bob gets has nothing of the vault but its name, which is in the directory.
	all := s.asked(a, keyOf("bob"), sync.Request{Directory: []objectstore.Hash{head.Block().ID}})
	for what, id := range map[string]objectstore.Hash{"block": secret.Block, "head": vault.Head, "transaction": secret.Transaction} {
		if strings.Contains(all, id.String()) || strings.Contains(all, fmt.Sprintf("%x", id[:])) {
			t.Errorf("bob gets a %s of the vault", what)
		}
	}
	if !strings.Contains(all, "block ") {
		t.Errorf("bob gets no block of eu: %s", all)
	}
	c, _ := s.clone(keyOf("bob"), s.asks(a, keyOf("bob")), full)
	c.verify()
	if got := c.query("eu", "SELECT stock FROM shop.item"); got != "99\n" {
		t.Errorf("bob's copy has %s", got)
	}
	if _, err := c.Query(ctx, "vault", "SELECT 1"); err == nil {
		t.Error("bob's copy has the vault")
	}
}
