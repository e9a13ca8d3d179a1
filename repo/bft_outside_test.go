package repo_test

import (
	"errors"
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// TestNoHeadWithoutAQuorum: a copy whose head no quorum has signed neither opens, nor do others take that head from it.
func TestNoHeadWithoutAQuorum(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		if _, err := machines["acme"].Call(ctx, keyOf("acme"), sells(1)); err != nil {
			t.Fatal(err)
		}
		c.stands(machines, "99")
		s.fetch(s.asks(machines["bolt"].serveAs(keyOf("bolt")), s.key))
		mallory := machines["dock"]
		c.stops["dock"]()
		delete(c.stops, "dock")
		id := mallory.head("main").ID
		old := mallory.certificate(id, nil)
		if _, err := machines["acme"].Call(ctx, keyOf("acme"), sells(1)); err != nil {
			t.Fatal(err)
		}
		c.stands(map[string]*story{"bolt": machines["bolt"]}, "98")
		mallory.fetch(s.asks(machines["bolt"].serveAs(keyOf("bolt")), s.key))
		real := mallory.certificate(id, nil)
		broken := append([]byte{}, real...)
		broken[len(broken)-5] ^= 1
		for what, false := range map[string][]byte{"the certificate of an older block": old, "a changed certificate": broken, "none": {}} {
			mallory.certificate(id, false)
			if did, err := s.Fetch(ctx, s.asks(mallory.serveAs(nil), s.key), full); err != nil || len(did.Branches) != 1 || did.Branches[0].Refused == nil || did.Err() == nil {
				t.Errorf("%s: the owner takes %+v, %v", what, did.Branches, err)
			}
			if s.query("", stockOf) != "99\n" {
				t.Errorf("%s counts", what)
			}
			if _, err := mallory.Verify(ctx, audit.Options{}); err == nil {
				t.Errorf("%s is valid", what)
			}
		}
		mallory.certificate(id, real)
		s.fetch(s.asks(mallory.serveAs(nil), s.key))
		if s.query("", stockOf) != "98\n" {
			t.Error("the owner does not take the head with its certificate")
		}
	})
}

// certificate returns the certificate of a head, after it has put another one in its place, if one is given.
func (s *story) certificate(id branch.ID, next []byte) []byte {
	s.Helper()
	name := "final/" + id.String()
	was, err := s.Ledger().Store().Ref(name)
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		s.Fatal(err)
	}
	if next != nil {
		b := s.Ledger().Store().NewBatch()
		defer b.Close()
		if len(next) == 0 {
			next = nil
		}
		if err := errors.Join(b.SetRef(name, was, next), b.Commit()); err != nil {
			s.Fatal(err)
		}
	}
	return was
}
