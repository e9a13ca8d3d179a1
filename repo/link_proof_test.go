package repo_test

import (
	"bytes"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/repo"
)

const linkedNotes = `DIALECT 1;
CREATE TABLE delivery (boxes INTEGER NOT NULL DEFAULT 12, id TEXT PRIMARY KEY) APPEND ONLY;
CREATE TABLE draft (id TEXT PRIMARY KEY);
CREATE TABLE complaint (id TEXT, n INTEGER, reason TEXT, PRIMARY KEY (n, id)) APPEND ONLY;
CREATE ACTION deliver(:id TEXT) PUBLIC AS BEGIN INSERT INTO delivery (id) VALUES (:id); END;`

// splitsLikeAFullProof returns a view's proof of the key d1, from which a link must get the same as from a full proof.
func (s *story) splitsLikeAFullProof(view *repo.Repository, rev, contract, table string) []byte {
	s.Helper()
	forLink := func(file []byte) []any {
		p := sure(proof.Split(file, nil))
		terms := sure(p.Link("shop", 1, sure(p.InForce.Pins(p.Version))))
		return []any{terms, p.Head, p.Argument, p.Owner, p.IsCoin, p.HasResolveRoles, p.InForce.OwnerMay("WRITE")}
	}
	file := sure(view.ProveRow(ctx, s.key, rev, contract, table, []any{"d1"}))
	full := sure(s.FullProofs().ProveRow(ctx, nil, rev, contract, table, []any{"d1"}))
	if got, want := forLink(file), forLink(full); !reflect.DeepEqual(got, want) {
		s.Errorf("%s.%s at %s:\n got %v\nwant %v", contract, table, rev, got, want)
	}
	return file
}

func TestOrdinaryProofsServeALink(t *testing.T) {
	s := begin(t, fixed(1))
	s.deploy("", "coin", string(sure(os.ReadFile("../internal/tool/templates/coin.sql"))))
	s.deploy("", "notes", linkedNotes)
	s.call("", "notes", "deliver", args{"id": "d1"})
	s.tea(100)
	s.sales("", 8)
	for _, row := range [][3]string{{"main", "notes", "delivery"}, {"main~8", "notes", "delivery"}, {"main", "notes", "draft"}, {"main", "coin", "sent"}} {
		file := s.splitsLikeAFullProof(s.Repository, row[0], row[1], row[2])
		if t.Log(row, len(file), "bytes"); len(file) > 10_000 || bytes.Contains(file, []byte("CREATE")) {
			t.Errorf("%v: the proof is too long, or has the source", row)
		}
	}
}

func TestALinkGetsNoPartsThatAreLongOrNameAMember(t *testing.T) {
	s := begin(t, fixed(2))
	s.deploy("", "notes", linkedNotes)
	s.grant(dd.Writer, "*", "bob")
	s.grant(dd.Producer, "*", "bob")
	s.tea(100)
	s.directs(s.from("main", "bob"))
	sure(s.Deploy(ctx, keyOf("bob"), "", "his", linkedNotes))
	s.directs(s.from("main", "alice"))
	s.sales("", 1)
	needsFlag := func(rev, contract string) {
		t.Helper()
		file := sure(s.ProveRow(ctx, s.key, rev, contract, "delivery", []any{"d1"}))
		if len(file) > 10_000 || bytes.Contains(file, []byte(accountOf("bob"))) {
			t.Errorf("%s at %s: the proof of %d bytes is too long, or names bob", contract, rev, len(file))
		}
		if _, err := proof.Split(file, nil); code(err) != "AG0604" || !strings.Contains(err.Error(), "--link") {
			t.Errorf("%s at %s: %v", contract, rev, err)
		}
		s.splitsLikeAFullProof(s.LinkProofs(), rev, contract, "delivery")
	}
	needsFlag("main", "his")     // bob owns it
	needsFlag("main~2", "notes") // bob has made the block in between
	s.sales("", 20)
	needsFlag("main~20", "notes")
}
