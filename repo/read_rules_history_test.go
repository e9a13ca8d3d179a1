package repo_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/history"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// discreetBank shows customers their own accounts, without the clerks' notes.
const discreetBank = `DIALECT 2;
CREATE TABLE account (id TEXT PRIMARY KEY, holder TEXT NOT NULL, balance INTEGER NOT NULL, note TEXT, paper FILE);
READ RULE ON account FOR ROLE (clerk);
READ RULE ON account (holder, balance, paper) FOR PUBLIC WHERE holder = @caller;

CREATE ACTION open(:id TEXT, :holder TEXT, :note TEXT) OWNER AS BEGIN
  INSERT INTO account (id, holder, balance, note) VALUES (:id, :holder, 100, :note);
  EMIT opened(id => :id, note => :note);
END;
CREATE ACTION pay(:id TEXT, :n INTEGER) PUBLIC AS BEGIN
  REQUIRE :n > 0 ELSE 'nothing to pay to ' || :id;
  UPDATE account SET balance = balance + :n WHERE id = :id;
  EMIT paid(id => :id, n => :n);
END;
CREATE ACTION attach(:id TEXT, :paper FILE) PUBLIC AS BEGIN
  UPDATE account SET paper = :paper WHERE id = :id;
END;
CREATE ACTION due(:id TEXT) PUBLIC AS BEGIN
  REQUIRE (SELECT CAST(note AS DATE) FROM account WHERE id = :id) IS NOT NULL;
END;
CREATE ACTION notes() ROLE (clerk) READONLY RETURNS (note TEXT) AS BEGIN
  RETURN SELECT note FROM account ORDER BY id;
END;
CREATE ACTION mine() PUBLIC READONLY RETURNS (id TEXT) AS BEGIN
  RETURN SELECT id FROM account WHERE holder = @caller;
END;
`

// The contracts beside the bank have no rules. The arguments of the first end up in the bank.
const (
	bankCounter = `DIALECT 2; USE bank AS b; CREATE ACTION tip(:id TEXT) PUBLIC AS BEGIN CALL b.pay(:id, 1); END;`
	noticeBoard = `DIALECT 2; CREATE TABLE notice (text TEXT PRIMARY KEY);
		CREATE ACTION post(:text TEXT) PUBLIC AS BEGIN INSERT INTO notice VALUES (:text); EMIT posted(text => :text); END;`
)

// bankWithRules returns a ledger in which bob, who may write everywhere, sees only the account b.
func bankWithRules(t *testing.T, secret string) *story {
	t.Helper()
	o := fixed(5500)
	o.Now = func() time.Time { return time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC) }
	o.Sealer = keyOf("alice")
	s := begin(t, o)
	s.grant(dd.Writer, "*", "bob")
	s.openBank(secret)
	return s
}

func (s *story) openBank(secret string) {
	s.deploy("", "bank", discreetBank)
	s.deploy("", "counter", bankCounter)
	s.deploy("", "board", noticeBoard)
	s.call("", "bank", "open", args{"id": "b", "holder": string(accountOf("bob")), "note": secret})
	s.call("", "bank", "open", args{"id": secret, "holder": string(accountOf("carol")), "note": secret})
}

// bankWithPast continues bankWithRules. The secret, and the row on which the clerks work, make no difference that bob may see.
func bankWithPast(t *testing.T, secret, noted string) (*story, asked) {
	s := bankWithRules(t, secret)
	sure(s.Call(ctx, keyOf("bob"), pay("main")))
	s.branch("dev")
	s.branch("cells")
	sure(s.WithMessage(secret).Exec(ctx, s.key, "", "UPDATE bank.account SET note = note || '!' WHERE id = ?", noted))
	sure(s.Revert(ctx, s.key, "main", repo.RevertOptions{}))
	s.call("", "counter", "tip", args{"id": secret})
	if _, err := s.Call(ctx, s.key, repo.Call{Contract: "bank", Action: "pay", Args: args{"id": secret, "n": 0}}); !fault.Is(err, fault.RequireFailed) {
		t.Fatal(err)
	}
	var hidden repo.Result
	for _, name := range []string{"cells", "dev"} {
		hidden = s.call(name, "bank", "open", args{"id": secret + name, "holder": "", "note": secret})
		s.call(name, "board", "post", args{"text": "from " + name})
		sure(s.WithMessage(secret).Merge(ctx, s.key, name, repo.MergeOptions{Consistent: name == "cells", Automatic: name == "dev", Disclose: true}))
	}
	sure(s.Alter(ctx, s.key, "", "ALTER TABLE bank.account ADD COLUMN risk INTEGER DEFAULT 5"))
	sure(s.Exec(ctx, s.key, "", "UPDATE bank.account SET risk = ? WHERE id = ?", len(secret), noted))
	sure(s.Alter(ctx, s.key, "", "ALTER TABLE bank.account RENAME COLUMN note TO remark"))
	s.call("", "bank", "pay", args{"id": "b", "n": 10})
	sure(s.Exec(ctx, s.key, "", "UPDATE bank.account SET remark = 'secret' WHERE id = ?", noted))
	sure(s.Tag(ctx, s.key, "first", "main", ""))
	sure(s.Keep(s.askedBy(s.key, repo.Call{Contract: "bank", Action: "pay", Args: args{"id": secret, "n": 1}})))
	return s, asked{"main", idOf(s, "main"), hidden.Block, hidden.Transaction, "first"}
}

func (s *story) inOneLine(sql string) string {
	return strings.Join(strings.Fields(s.query("", sql)), " ")
}

// ofEachBlock asks about all blocks of main.
func ofEachBlock[T any](ask func(*ledger.Ledger, branch.Block) (T, error)) func(*ledger.Ledger, asked) (any, error) {
	return func(l *ledger.Ledger, _ asked) (any, error) {
		var list []any
		for b, err := range l.History().Walk(true, sure(l.Resolve("main"))) {
			if err != nil {
				return nil, err
			}
			answer, err := ask(l, b)
			list = append(list, answer, code(err))
		}
		return list, nil
	}
}

// aboutRows are further questions, whose answers read rules must filter although the caller has read the block.
var aboutRows = []question{
	{"Block", ofEachBlock(func(l *ledger.Ledger, b branch.Block) (any, error) { return l.Block(b.ID.String()) })},
	{"Entry", ofEachBlock(func(l *ledger.Ledger, b branch.Block) (any, error) { return l.Entry(b, ledger.Names{}, 1) })},
	{"OverwrittenIn", ofEachBlock(func(l *ledger.Ledger, b branch.Block) (any, error) { return l.OverwrittenIn(b.ID) })},
	{"Message", ofEachBlock((*ledger.Ledger).Message)},
	{"Changes", ofEachBlock((*ledger.Ledger).Changes)},
	{"RecentLayouts", ofEachBlock(func(l *ledger.Ledger, b branch.Block) (map[int][]sqlcontract.RowChange, error) {
		changes, _, err := l.RecentLayouts(nil, b)
		return changes, err
	})},
	{"BroughtEvents", ofEachBlock((*ledger.Ledger).BroughtEvents)},
	{"MissingEvents", ofEachBlock((*ledger.Ledger).MissingEvents)},
	{"DeploysOf", ofEachBlock((*ledger.Ledger).DeploysOf)},
	{"Bodies", ofEachBlock(func(l *ledger.Ledger, b branch.Block) (any, error) { txs, _, err := l.Bodies(b); return txs, err })},
	{"RecentBodies", ofEachBlock(func(l *ledger.Ledger, b branch.Block) (any, error) { txs, _, err := l.RecentBodies(b); return txs, err })},
	{"Diff", ofEachBlock(func(l *ledger.Ledger, b branch.Block) (list []ledger.RowDiff, err error) {
		for _, to := range []string{"main", "main~2", "dev"} {
			if err := l.Diff(ctx, b.ID.String(), to, func(d ledger.RowDiff) error { list = append(list, d); return nil }); err != nil {
				return nil, err
			}
		}
		return list, nil
	})},
	{"DiffTable", ofEachBlock(func(l *ledger.Ledger, b branch.Block) (values [][]byte, err error) {
		table := sure(l.ActiveContract("main", "bank")).Table("account")
		err = l.DiffTable(b.State, sure(l.StateOf("main")), table, table, sure(wire.AppendKey(nil, "bank", "account")), func(c ledger.Change) error {
			values = append(values, c.OldKey, c.Old, c.New)
			return nil
		})
		return values, err
	})},
	{"history.Of: diff", asks("SELECT * FROM diff('bank.account', 'main#1', ?1)")},
	{"history.Of: authors", asks("SELECT author_tx, author_account, author_message FROM history('bank.account') WHERE ?1 IS NOT NULL")},
	{"history.RowEntry.Authors", func(l *ledger.Ledger, _ asked) (any, error) {
		var list []history.Author
		return &list, history.RowLog(ctx, l, "main", "bank.account", nil, func(e history.RowEntry) error {
			authors, err := e.Authors(ctx)
			list = append(list, authors...)
			return err
		})
	}},
	{"history.RowLog", func(l *ledger.Ledger, _ asked) (any, error) {
		var list []history.RowEntry
		return &list, history.RowLog(ctx, l, "main", "bank.account", nil, func(e history.RowEntry) error { list = append(list, e); return nil })
	}},
	{"Judged", func(l *ledger.Ledger, x asked) (any, error) {
		receipt, _, err := l.Judged(x.tx, x.block)
		return receipt, err
	}},
	{"audit.Replay", func(l *ledger.Ledger, x asked) (any, error) { return audit.Replay(ctx, l, x.tx.String(), true) }},
	{"request.Kept", func(l *ledger.Ledger, _ asked) (any, error) { return request.Kept(l) }},
	{"request.Waiting", func(l *ledger.Ledger, x asked) (any, error) { return request.Waiting(l, x.id) }},
}

// besideRules are the other methods that take what the caller has read, by the reason why they are not in aboutRows.
var besideRules = map[string]string{
	"they share the check of one that is asked":        `EachChange DiffWith Ran RowDiffs`,
	"they begin with CheckUnrestricted":                `Overwritten OverwrittenAgain OverwrittenByCell TakenBack Held`,
	"they return a visible key, or their input":        `StoredKey ChosenAt`,
	"they are tools that no client reaches":            `TreeOf TreeIn ContractStates MergeInput PastFor`,
	"they only tell which blocks one command has made": `ChangeOf ChangeUpTo Continues Lands`,
	"they read only headers, names and the directory": `Describe BranchByID HeadState ContractState Nearest Since Partial Pins Speaker Remains Counts MayContinue MayMerge
		Within Stands Later Behind DirectoryBranches StateFor OtherLine TableName CutOff RemoteHeads RetryCommand CheckShareableBlock MayMergeInto SharedHead`,
}

// TestHistoryDoesNotDependOnHiddenData asks every reading method of two ledgers that differ only in what bob may not see.
func TestHistoryDoesNotDependOnHiddenData(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, name := range strings.Fields(unasked["they take what the caller has read"]) {
		known := slices.ContainsFunc(aboutRows, func(q question) bool { return q.name == name })
		for _, list := range besideRules {
			known = known || slices.Contains(strings.Fields(list), name)
		}
		if !known {
			t.Errorf("Ledger.%s is new: add it to aboutRows, or to besideRules with a reason", name)
		}
	}

	one, x := bankWithPast(t, "secret-one", "b")
	two, y := bankWithPast(t, "a-secret-too", "a-secret-too")
	hashes := regexp.MustCompile(`\b[0-9a-f]{7}([0-9a-f]{57})?\b|"Gas":\d+`)
	answer := func(s *story, who string, q question, x asked) string {
		v, err := q.ask(s.Ledger().For(accountOf(who)), x)
		if err != nil && fault.Of(err) == nil {
			t.Errorf("%s for %s: %v", q.name, who, err)
		}
		if log, ok := v.(*[]ledger.Entry); ok { // hashes decide the order of parallel blocks
			slices.SortStableFunc(*log, func(a, b ledger.Entry) int { return strings.Compare(a.Branch, b.Branch) })
		}
		return hashes.ReplaceAllString(fmt.Sprint(string(sure(json.Marshal(v))), err), "#")
	}
	differ := 0
	for _, q := range slices.Concat(questions, aboutRows) {
		if q.name == "history.Of" { // gas depends on the size of a row
			q.ask = asks("SELECT tx, number, position, kind, contract, action, args, account, status, code, text, changed, message FROM txs(?1)")
		}
		if a, b := answer(one, "bob", q, x), answer(two, "bob", q, y); a != b || strings.Contains(a, "secret") {
			t.Errorf("%s tells bob:\n%s\nand in the other ledger:\n%s", q.name, a, b)
		}
		differ += ledger.Rank(answer(one, "alice", q, x) != answer(two, "alice", q, y))
	}
	if differ < 25 {
		t.Errorf("only %d answers differ for the owner, so the comparison shows little", differ)
	}

	bob := &story{T: t, Repository: one.As(accountOf("bob"))}
	for sql, want := range map[string]string{
		"SELECT op, new ->> 'balance', account IS NULL, tx IS NULL FROM history('bank.account')":   "update|111|1|1 update|101|0|0 insert|100|1|1",
		"SELECT key ->> 'id', (SELECT max(number) FROM log()) - number FROM blame('bank.account')": "b|1",
		"SELECT kind, contract FROM txs()":                      "call|board call|bank deploy|board",
		"SELECT event, fields ->> 'text' IS NULL FROM events()": "posted|0 posted|0 paid|1",
	} {
		if got := bob.inOneLine(sql); got != want {
			t.Errorf("%s: %s, want %s", sql, got, want)
		}
	}
}

// TestHistoryFollowsRolesAndRows: an old view follows today's roles, and a row that changes hands seems to be deleted.
func TestHistoryFollowsRolesAndRows(t *testing.T) {
	s := bankWithRules(t, "secret")
	bob := &story{T: t, Repository: s.As(accountOf("bob"))}
	expect := func(want string) {
		t.Helper()
		if got := bob.inOneLine("SELECT op, key ->> 'id', ifnull(new ->> 'note', '-') FROM history('bank.account')"); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	expect("insert|b|-")
	s.call("", "aergo_role", "grant", bobAsClerk)
	expect("insert|secret|secret insert|b|secret")
	s.call("", "aergo_role", "revoke", bobAsClerk)
	sure(s.Exec(ctx, s.key, "", "UPDATE bank.account SET holder = 'another' WHERE id = 'b'"))
	expect("delete|b|- insert|b|-")
	if got := bob.inOneLine("SELECT count(*) FROM blame('bank.account')"); got != "0" {
		t.Errorf("blame has %s rows", got)
	}
}

// TestOldCallsStayHidden: the counter no longer uses the bank, which changes nothing about its earlier calls.
func TestOldCallsStayHidden(t *testing.T) {
	s := bankWithRules(t, "secret")
	s.call("", "counter", "tip", args{"id": "secret"})
	s.deploy("", "counter", `DIALECT 2; CREATE ACTION tip(:id TEXT) PUBLIC AS BEGIN REQUIRE :id <> ''; END;`)
	s.call("", "counter", "tip", args{"id": "harmless"})
	bob := &story{T: t, Repository: s.As(accountOf("bob"))}
	if got := bob.inOneLine("SELECT args ->> 'id' FROM txs() WHERE kind = 'call'"); got != "harmless" {
		t.Error(got)
	}
}

var bobAsClerk = args{"contract": "bank", "role": "clerk", "account": string(accountOf("bob"))}
