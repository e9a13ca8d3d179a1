package repo_test

import (
	"bytes"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/definitions"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const (
	personnel = `DIALECT 2;
CREATE TABLE office (id INTEGER PRIMARY KEY, town TEXT);
CREATE TABLE person (id INTEGER PRIMARY KEY, account TEXT, grade INTEGER, review TEXT);
CREATE ACTION hire(:id INTEGER, :account TEXT) PUBLIC AS BEGIN
  INSERT INTO person (id, account, grade, review) VALUES (:id, :account, 1, 'often late');
END;
`
	personnelRule = "READ RULE ON person (grade) FOR PUBLIC WHERE account = @caller;\n"
)

// withPersonnel hires bob as person 1 and carol as person 2, and then deploys the rule.
func (s *story) withPersonnel() *story {
	s.grant(dd.Writer, "*", "bob")
	s.deploy("", "people", personnel)
	sure(s.Exec(ctx, s.key, "", "INSERT INTO people.office VALUES (1, 'Seoul')"))
	s.hires("", 1, "bob")
	s.hires("", 2, "carol")
	s.deploy("", "people", personnel+personnelRule)
	return s
}

func (s *story) hires(branch string, id int, name string) repo.Result {
	return s.call(branch, "people", "hire", args{"id": id, "account": holder(name)})
}

func (s *story) proofForBob(rev, table string, id int64) ([]byte, error) {
	return s.As(accountOf("bob")).ProveRow(ctx, s.key, rev, "people", table, []any{id})
}

// provesToBob checks a proof with both verifiers.
func (s *story) provesToBob(want, table string, id int64) []byte {
	s.Helper()
	file, err := s.proofForBob("", table, id)
	if err != nil {
		s.Fatal(err)
	}
	row, rep := sure(s.lightly(file, nil)).Row, sure(proof.Verify(file, nil))
	if got := fmt.Sprint(row.Columns, row.Cells, row.Hidden); got != want || got != fmt.Sprint(rep.Columns, rep.Row, rep.Hidden) {
		s.Errorf("got %s, want %s; package proof reads %+v", got, want, rep)
	}
	return file
}

func (s *story) hasCommitments(want uint64) {
	s.Helper()
	prefix := sure(wire.AppendKey(nil, "aergo_proof", "row"))
	state := prolly.Load(s.Ledger().Nodes(), sure(s.Ledger().History().Read(s.head("main").Head)).State)
	if got := sure(state.CountRange(prefix, wire.KeyPrefixEnd(prefix))); got != want {
		s.Errorf("the state has %d commitments, want %d", got, want)
	}
}

func TestARestrictedReaderProvesOnlyWhatTheySee(t *testing.T) {
	s := begin(t, fixed(1)).withPersonnel()
	bob := s.As(accountOf("bob"))
	file := s.provesToBob("[id grade] [1 1] [account review]", "person", 1)
	if bytes.Contains(file, []byte("late")) || bytes.Contains(file, []byte(holder("carol"))) {
		t.Errorf("the proof has hidden data: %q", file)
	}
	s.provesToBob("[id town] [1 Seoul] []", "office", 1)
	s.provesRow("person[id account grade review] [2 "+holder("carol")+" 1 often late]", "", "people", "person", int64(2))

	hidden, missing := second(s.proofForBob("", "person", 2)), second(s.proofForBob("", "person", 3))
	if fmt.Sprint(hidden) != fmt.Sprint(missing) {
		t.Errorf("a hidden row: %v\na missing row: %v", hidden, missing)
	}
	for what, err := range map[string]error{
		"a hidden row":            hidden,
		"an absence":              second(s.proofForBob("", "office", 2)),
		"a block before the rule": second(s.proofForBob("main~1", "office", 1)),
		"a system table":          second(bob.ProveRow(ctx, s.key, "", "aergo_contract", "current", []any{"people"})),
		"a full proof":            second(bob.FullProofs().ProveRow(ctx, s.key, "", "people", "person", []any{int64(1)})),
		"a proof for a link":      second(bob.LinkProofs().ProveRow(ctx, s.key, "", "people", "person", []any{int64(1)})),
		"the argument for a link": second(proof.Argument(bob.Ledger(), s.head("main").Head, "people", "person", []any{int64(1)})),
	} {
		if code(err) != fault.Restricted {
			t.Errorf("%s: %v", what, err)
		}
	}
	if second(proof.Paper(file)) == nil || second(proof.Split(file, nil)) == nil {
		t.Error("the proof serves for a QR code or a link")
	}

	own, _ := s.as("bob", repo.Call{Contract: "people", Action: "hire", Args: args{"id": 3, "account": holder("bob")}})
	if call := sure(s.lightly(sure(bob.ProveTransaction(ctx, s.key, own.Transaction.String())), nil)).Call; call.Receipt.Changed != 1 || sure(s.Ledger().Block("")).Rows != 1 {
		t.Errorf("bob's own call: %+v", call)
	}
	sure(bob.ProveConsistency(ctx, s.key, "", "main~1"))
	if _, err := bob.ProveTransaction(ctx, s.key, s.hires("", 4, "carol").Transaction.String()); err == nil {
		t.Error("bob proves alice's call")
	}

	// The offices were not salted before, so the paths of older blocks have their hashes.
	sure(s.proofForBob("main~1", "person", 1))
	s.deploy("", "people", personnel+personnelRule+"READ RULE ON office FOR OWNER;")
	s.wants(fault.Restricted, second(s.proofForBob("main~1", "person", 1)))
	sure(s.proofForBob("", "person", 1))
}

func TestAHeaderNeedsItsTrueRedactedState(t *testing.T) {
	s := begin(t, fixed(7)).withPersonnel()
	s.hires("", 3, "bob")
	b := sure(s.Ledger().History().Read(s.head("main").Head))
	parent := sure(s.Ledger().History().Read(b.Parents[0]))
	for i, root := range [][]byte{b.Extensions[header.RedactedStateKey], parent.Extensions[header.RedactedStateKey], nil} {
		b.Extensions = maps.Clone(b.Extensions)
		b.Extensions[header.RedactedStateKey] = root
		if err := definitions.Check(s.Ledger().Engine(), b.Header, parent.Header, &sqlcontract.Sealed{State: b.State}); (err == nil) != (i == 0) {
			t.Errorf("root %d: %v", i, err)
		}
	}
}

func TestStateFormat1GivesARestrictedReaderNoProof(t *testing.T) {
	s := beginOn(t, 1, fixed(2))
	sure(0, s.Change(ctx, s.key, dd.SetEngine{Engine: 2}))
	s.withPersonnel().hires("", 3, "bob")
	s.wants(fault.Restricted, second(s.proofForBob("", "person", 3)))
	s.hasCommitments(0)
}

func TestCommitmentsFollowEveryKindOfChange(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, fixed(3)).withPersonnel()
	exec := func(branch, sql string) { sure(s.Exec(ctx, s.key, branch, sql)) }
	hasGrade := func(id int64, grade int) {
		t.Helper()
		s.provesToBob(fmt.Sprintf("[id grade] [%d %d] [account review]", id, grade), "person", id)
	}
	start := s.head("main").Head.String()
	exec("", "UPDATE people.person SET grade = 2")
	hasGrade(1, 2)
	s.revert("main", repo.RevertOptions{})
	hasGrade(1, 1)
	s.inOne("main", "SELECT random()", "UPDATE people.person SET id = 5, grade = 3 WHERE id = 1", "DELETE FROM people.person WHERE id = 2")
	hasGrade(5, 3)
	s.hasCommitments(1)
	s.restoreRows(start)
	hasGrade(1, 1)

	for i, consistent := range []bool{false, true} {
		name := fmt.Sprint("raise", i)
		s.branch(name)
		s.hires(name, 10+i, "bob")
		exec(name, fmt.Sprint("UPDATE people.person SET grade = ", 4+i, " WHERE id = 1"))
		exec("", "UPDATE people.person SET review = review || '!' WHERE id = 1")
		s.merge(name, "main", repo.MergeOptions{Consistent: consistent})
		hasGrade(1, 4+i)
		hasGrade(int64(10+i), 1)
	}
	s.hasCommitments(4)

	sure(s.Alter(ctx, s.key, "", "ALTER TABLE people.person ADD COLUMN bonus INTEGER DEFAULT 7"))
	s.provesToBob("[id grade] [1 5] [account review bonus]", "person", 1)
	sure(s.Alter(ctx, s.key, "", "ALTER TABLE people.person DROP COLUMN bonus"))
	hasGrade(1, 5)
	sure(s.Alter(ctx, s.key, "", "ALTER TABLE people.office DROP COLUMN town"))
	if bytes.Contains(s.provesToBob("[id] [1] []", "office", 1), []byte("Seoul")) {
		t.Error("the proof has a dropped cell")
	}
	s.verify()
	s.cloned()
}

func TestARuleThatReturnsHasANewSecret(t *testing.T) {
	s := begin(t, fixed(4)).withPersonnel()
	secret := func() []byte {
		state := prolly.Load(s.Ledger().Nodes(), sure(s.Ledger().StateOf("main")))
		value, ok, err := state.Get(sure(wire.AppendKey(nil, "aergo_proof", "secret", "people", "person")))
		if !ok {
			t.Fatalf("the table has no secret: %v", err)
		}
		return value
	}
	known := secret()
	s.deploy("", "people", personnel)
	s.deploy("", "people", personnel+personnelRule)
	if bytes.Equal(secret(), known) {
		t.Error("an old replica still has the secret")
	}
	s.provesToBob("[id grade] [1 1] [account review]", "person", 1)
}

func TestCommitmentsFollowMergedDeploys(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	migrated := strings.Replace(personnel, "account TEXT, grade INTEGER, review TEXT)", "grade INTEGER, account TEXT, DROPPED COLUMN review)", 1)
	migrated = migrated[:strings.Index(migrated, "CREATE ACTION")]
	s := begin(t, fixed(4)).withPersonnel()
	s.branch("next")
	s.deploy("next", "people", migrated+personnelRule+"MIGRATION FROM 2 AS BEGIN INSERT INTO person SELECT id, grade + 1, account FROM old.person WHERE id = 1; END;")
	sure(s.Exec(ctx, s.key, "", "DELETE FROM people.office"))
	s.merge("next", "main", repo.MergeOptions{})
	s.provesToBob("[id grade] [1 2] [account]", "person", 1)
	s.hasCommitments(1)
	s.deploy("", "people", migrated)
	s.hasCommitments(0)

	s.branch("again")
	s.deploy("again", "people", migrated+personnelRule)
	sure(s.Exec(ctx, s.key, "again", "UPDATE people.person SET grade = 3"))
	sure(s.Exec(ctx, s.key, "", "INSERT INTO people.person SELECT 2, 9, account FROM people.person"))
	s.merge("again", "main", repo.MergeOptions{Consistent: true})
	s.provesToBob("[id grade] [1 3] [account]", "person", 1)
	s.provesToBob("[id grade] [2 9] [account]", "person", 2)
	s.verify()
}

func TestASaltedRowCanBeErased(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, fixed(5)).withPersonnel()
	before := s.head("main").Head.String()
	sure(s.Exec(ctx, s.key, "", "DELETE FROM people.person WHERE id = 2"))
	s.eraseRow(2)
	s.collect(true, false)
	s.reopen(func(string) { s.loseStates() })
	sure(s.proofForBob(before, "person", 1))
	s.wants(fault.Restricted, second(s.proofForBob(before, "person", 2)))
	s.verify()
	s.cloned()
}

func TestTheFeeOfAFailedCallHasItsCommitments(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := priced(t, fixed(6))
	coin, _, err := s.Ledger().Contract("", "coin")
	s.deploy("", "coin", sure(coin, err).Source+"READ RULE ON aergo_fee FOR PUBLIC WHERE holder = @caller;")
	var rows []string
	for _, n := range []int{1, 5000} {
		s.as("bob", repo.Call{Contract: "shop", Action: "sell", Args: args{"sku": "tea", "n": n}})
		file := sure(s.As(accountOf("bob")).ProveRow(ctx, s.key, "", "coin", "aergo_fee", []any{holder("bob")}))
		rows = append(rows, fmt.Sprint(sure(s.lightly(file, nil)).Row.Cells))
	}
	if rows[0] == rows[1] {
		t.Errorf("the failed call was free: %s", rows)
	}
	s.verify()
}
