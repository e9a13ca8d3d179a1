package repo_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/history"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

const signboard = `DIALECT 2;
CREATE TABLE sign (id INTEGER PRIMARY KEY, top TEXT, bottom TEXT);
CREATE ACTION add(:id INTEGER, :top TEXT, :bottom TEXT) PUBLIC AS BEGIN INSERT INTO sign VALUES (:id, :top, :bottom); END;
CREATE ACTION paint(:id INTEGER, :top TEXT, :bottom TEXT) PUBLIC AS BEGIN UPDATE sign SET top = :top, bottom = :bottom WHERE id = :id; END;`

// painters is a ledger with one sign, in which bob and carol each have a branch of their name.
type painters struct{ *story }

func beginPainters(t *testing.T) painters {
	s := painters{begin(t, fixed(5600))}
	s.deploy("", "board", signboard)
	s.signs("alice", "main", "add", 1, "old", "old")
	for _, who := range []string{"bob", "carol"} {
		s.grant(dd.Writer, "*", who)
		sure(s.CreateBranch(who, "main", keyOf(who), false))
	}
	return s
}

func signCall(on, action string, id int64, top, bottom string) repo.Call {
	return repo.Call{Branch: on, Contract: "board", Action: action, Args: args{"id": id, "top": top, "bottom": bottom}}
}

// signs makes a call with the name of its signer as its message.
func (s painters) signs(who, on, action string, id int64, top, bottom string) repo.Result {
	return sure(s.WithMessage(who).Call(ctx, keyOf(who), signCall(on, action, id, top, bottom)))
}

func (s painters) decides(who, on string, tx repo.Result, text string) {
	s.Helper()
	if err := s.RecordDecision(ctx, keyOf(who), on, tx, text); err != nil {
		s.Fatal(err)
	}
}

func painterName(account objectstore.Account) string {
	names := []string{"alice", "bob", "carol"}
	return names[slices.IndexFunc(names, func(name string) bool { return accountOf(name) == account })]
}

// expectAuthors compares the authors of the last change of a sign on main, and checks that blame() names the first of them.
func (s painters) expectAuthors(id int64, want string) {
	s.Helper()
	row := ledger.RowDiff{Contract: "board", Table: "sign", Key: []any{id}, Columns: []string{"id", "top", "bottom"}}
	last, _, err := history.LastSet(ctx, s.Ledger(), "main", row)
	if err != nil {
		s.Fatal(err)
	}
	var parts []string
	latest := last.Call
	for i, author := range sure(last.Authors(ctx)) {
		parts = append(parts, painterName(author.Call.Account)+":"+strings.Join(author.Columns, ","))
		if i == 0 {
			latest = author.Call
		}
	}
	if got := strings.Join(parts, " "); got != want {
		s.Errorf("the authors of sign %d are %q, want %q", id, got, want)
	}
	blamed := s.lines("main", "SELECT 1 FROM blame('board.sign', ?1) WHERE account = ?2 AND author_tx = ?3 AND ifnull(author_message, '') = ?4",
		id, string(accountOf("alice")), latest.Transaction.String(), latest.Message)
	if len(blamed) != 1 {
		s.Errorf("blame() does not name alice as the signer of sign %d, and %s as its author", id, painterName(latest.Account))
	}
}

func TestAuthorOfARestatedTransaction(t *testing.T) {
	for _, c := range []struct {
		name, decision, claimed, bottom, want string
	}{
		{"whole", "restated", "bob", "b", "bob:top,bottom"},
		{"with a chosen cell", "restated with choices", "bob", "chosen", "alice:bottom bob:top"},
		{"with a value that the original lacks", "restated", "bob", "forged", "alice:bottom bob:top"},
		{"with another account", "restated", "carol", "b", ""},
		{"left out", "left out by choice", "bob", "b", ""},
		{"not recorded", "", "bob", "b", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := beginPainters(t)
			original := s.signs("bob", "bob", "paint", 1, "b", "b")
			if c.decision != "" {
				s.decides("alice", "main", original, c.decision)
			}
			sure(s.CallClaiming(ctx, s.key, signCall("main", "paint", 1, "b", c.bottom), original, accountOf(c.claimed)))
			s.expectAuthors(1, c.want)
		})
	}
}

func TestRestatementOnAnotherBranchProvesNothing(t *testing.T) {
	s := beginPainters(t)
	original := s.signs("bob", "bob", "paint", 1, "b", "b")
	s.decides("carol", "carol", original, "restated")
	sure(s.CallClaiming(ctx, s.key, signCall("main", "paint", 1, "b", "b"), original, accountOf("bob")))
	s.expectAuthors(1, "")
}

func TestAuthorOfARenumberedRow(t *testing.T) {
	s := beginPainters(t)
	original := s.signs("bob", "bob", "add", 2, "b", "b")
	s.signs("alice", "main", "add", 2, "a", "a")
	s.decides("alice", "main", original, "restated with choices")
	sure(s.CallClaiming(ctx, s.key, signCall("main", "add", 3, "b", "b"), original, accountOf("bob")))
	s.expectAuthors(2, "")
	s.expectAuthors(3, "bob:top,bottom")
}

func TestAuthorThroughSeveralMerges(t *testing.T) {
	for _, again := range []string{"restated", "by cell", "replayed"} {
		t.Run(again, func(t *testing.T) {
			s := beginPainters(t)
			original := s.signs("bob", "bob", "paint", 1, "b", "b")
			s.decides("carol", "carol", original, "restated with choices")
			first := sure(s.CallClaiming(ctx, keyOf("carol"), signCall("carol", "paint", 1, "b", "c"), original, accountOf("bob")))
			s.signs("alice", "main", "add", 2, "a", "a")

			switch again {
			case "restated":
				s.decides("alice", "main", first, "restated")
				sure(s.CallClaiming(ctx, s.key, signCall("main", "paint", 1, "b", "c"), first, accountOf("carol")))
			case "by cell":
				sure(s.Merge(ctx, s.key, "carol", repo.MergeOptions{Consistent: true, Disclose: true}))
			case "replayed":
				sure(s.Merge(ctx, s.key, "carol", repo.MergeOptions{Automatic: true, Disclose: true}))
				got := s.inOneLine("SELECT author_message IS NULL, account = author_account FROM history('board.sign', 1) LIMIT 1")
				if got != "1|1" {
					t.Errorf("the latest value is carol's own, but history() gives %s", got)
				}
				return
			}
			s.expectAuthors(1, "carol:bottom bob:top")
		})
	}
}

// TestOutcomeOfARequestOnASideBranch lands a request whose calls were restated, left out and replayed on a side branch.
func TestOutcomeOfARequestOnASideBranch(t *testing.T) {
	for _, noFF := range []bool{false, true} {
		s := beginPainters(t)
		if err := mergerequest.Enable(ctx, s.Repository, s.key); err != nil {
			t.Fatal(err)
		}
		restated := s.signs("bob", "bob", "paint", 1, "b", "b")
		leftOut := s.signs("bob", "bob", "add", 2, "b", "b")
		failed := s.signs("bob", "bob", "add", 3, "b", "b")
		s.signs("bob", "bob", "add", 4, "b", "b")
		open, _, err := sure(mergerequest.Open(s.Repository)).Ask(ctx, accountOf("alice"), "bob", "main", "Signs", "")
		if err != nil {
			t.Fatal(err)
		}
		sure(s.Call(ctx, s.key, open))

		s.signs("alice", "main", "add", 3, "a", "a")
		s.branch("side")
		s.decides("alice", "side", restated, "restated")
		sure(s.CallClaiming(ctx, s.key, signCall("side", "paint", 1, "b", "b"), restated, accountOf("bob")))
		s.decides("alice", "side", leftOut, "left out by choice")
		sure(s.Merge(ctx, s.key, "bob", repo.MergeOptions{Into: "side", Automatic: true, Disclose: true}))
		landed := sure(s.Merge(ctx, s.key, "side", repo.MergeOptions{Automatic: true, NoFF: noFF, Disclose: true}))

		outcome := sure(sure(mergerequest.Open(s.Repository)).Report(ctx, 1, nil)).Landing
		ids := func(calls []ledger.CallSummary) (list []objectstore.Hash) {
			for _, c := range calls {
				list = append(list, c.Transaction)
			}
			return list
		}
		if outcome.Block != landed.Block || outcome.Unknown != "" {
			t.Errorf("NoFF %v: the outcome has block %s, want %s: %s", noFF, outcome.Block.Short(), landed.Block.Short(), outcome.Unknown)
		}
		if !slices.Equal(ids(outcome.Excluded), []objectstore.Hash{leftOut.Transaction, failed.Transaction}) {
			t.Errorf("NoFF %v: excluded are %+v", noFF, outcome.Excluded)
		}
		if !slices.Equal(ids(outcome.Restated), []objectstore.Hash{restated.Transaction}) || !outcome.Restated[0].Restated {
			t.Errorf("NoFF %v: restated are %+v", noFF, outcome.Restated)
		}
		s.expectAuthors(1, "bob:top,bottom")
	}
}

// TestWideningRevealsNoHiddenChange: a migration that widens a visible column and changes a hidden one shows no change to a restricted reader.
func TestWideningRevealsNoHiddenChange(t *testing.T) {
	s := begin(t, fixed(5601))
	s.grant(dd.Writer, "*", "bob")
	const rules = `READ RULE ON item FOR ROLE (clerk); READ RULE ON item (price) FOR PUBLIC;`
	s.deploy("", "shop", `DIALECT 2; CREATE TABLE item (id INTEGER PRIMARY KEY, price DECIMAL(9,2), note TEXT);`+rules)
	sure(s.Exec(ctx, s.key, "", "INSERT INTO shop.item VALUES (1, 7.25, 'a'), (2, 7.25, 'b')"))
	s.deploy("", "shop", `DIALECT 2; CREATE TABLE item (id INTEGER PRIMARY KEY, price DECIMAL(10,3), note TEXT);`+rules+`
		MIGRATION FROM 1 AS BEGIN INSERT INTO item SELECT id, CAST(price AS DECIMAL(10,3)), 'a' FROM old.item; END;`)

	const updates = "SELECT count(*) FROM history('shop.item') WHERE op = 'update'"
	if got := s.inOneLine(updates); got != "1" {
		t.Errorf("the owner sees %s updates, want 1", got)
	}
	bob := &story{T: t, Repository: s.As(accountOf("bob"))}
	if got := bob.inOneLine(updates); got != "0" {
		t.Errorf("bob sees %s updates, want 0", got)
	}
}
