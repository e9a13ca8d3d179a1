package repo_test

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func errorOnly[T any](_ T, err error) error { return err }

// probingCall returns a call whose success would tell that an account does not exist.
func probingCall() repo.Call {
	call := pay("main")
	call.Preconditions = []sqlcontract.Precondition{{Kind: sqlcontract.RowAbsent, Key: sure(wire.AppendKey(nil, "bank", "account", "guess"))}}
	return call
}

// acceptedAlone sends a signed request as an anonymous client does.
func (s *story) acceptedAlone(q request.Request) repo.Answer {
	return sure(s.Node(s.key).Accept(ctx, "", []request.Request{q}))[0]
}

// TestRestrictedAccountsAreRefused: bob has lost the role with which he saw everything, and with it all that would show him more.
func TestRestrictedAccountsAreRefused(t *testing.T) {
	s := bankWithRules(t, "secret")
	bob, view := keyOf("bob"), s.As(accountOf("bob"))
	public := publicOf(bob)
	s.call("", "aergo_role", "grant", bobAsClerk)
	for _, name := range []string{"eu", "dev", "late"} {
		s.branch(name)
		s.call(name, "board", "post", args{"text": name})
	}
	s.register("dev")
	probe := probingCall()
	bodies := map[string]repo.RequestBody{
		"a precondition": probe, "a call on a branch": pay("dev"),
		"a call through USE": repo.Call{Branch: "dev", Contract: "counter", Action: "tip", Args: args{"id": "b"}},
		"a deploy":           repo.Deploy{Contract: "his", Source: noticeBoard},
		"a merge":            repo.Merge{Source: "dev", MergeOptions: repo.MergeOptions{Disclose: true}},
	}
	signed := map[string]request.Request{}
	for what, body := range bodies {
		signed[what] = sure(s.Ask(ctx, bob, body, "")).Request
	}
	sure(s.Node(s.key).Readable(public))
	s.call("", "aergo_role", "revoke", bobAsClerk)

	before := contents(t, s.Repository)
	got := map[string]error{
		"fetch":          errorOnly(s.Node(s.key).Readable(public)),
		"fetch files":    errorOnly(s.Node(s.key).Files(public, false)),
		"push":           errorOnly(s.Node(s.key).Take(public)),
		"bundle":         s.WriteBundle(ctx, io.Discard, bob, repo.BundleOptions{NoFiles: true}),
		"bundle of view": view.WriteBundle(ctx, io.Discard, nil, repo.BundleOptions{NoFiles: true}),
		"preview":        errorOnly(view.Merge(ctx, nil, "dev", repo.MergeOptions{DryRun: true})),
		"trial deploy":   errorOnly(view.Deploy(ctx, nil, "", "bank", discreetBank, repo.DeployOptions{DryRun: true})),
		"plan":           errorOnly(view.Plan(ctx, "", "bank", discreetBank)),
		"verify":         errorOnly(view.Verify(ctx, audit.Options{})),
		"archive":        errorOnly(view.Archive(ctx, nil, "main", nil, true)),
		"pending calls":  errorOnly(view.Waiting(ctx, "")),
		"approval":       errorOnly(s.Ask(ctx, bob, repo.Approve{Source: "dev"}, "")),
		"a direct call":  errorOnly(s.Call(ctx, bob, probe)),
	}
	for what, body := range bodies {
		got["asking for "+what], got["sending "+what] = errorOnly(s.Ask(ctx, bob, body, "")), s.acceptedAlone(signed[what]).Err
	}
	for _, name := range strings.Fields("CreateBranch Alter Deploy Revert RestoreRows Undo Rebase CherryPick Merge Conflicts Settle") {
		m := methods[slices.IndexFunc(methods, func(m method) bool { return m.name == name })]
		got[name], got[name+" on his view"] = m.do(s, bob), m.do(&story{T: t, Repository: view}, s.key)
	}
	for what, err := range got {
		if !fault.Is(err, fault.Restricted) {
			t.Errorf("%s: %v", what, err)
		}
	}
	unchanged(t, "bob's attempts", before, contents(t, s.Repository))
	sure(s.Call(ctx, bob, repo.Call{Branch: "dev", Contract: "board", Action: "post", Args: args{"text": "no rule is involved"}}))
	s.reopen(func(dir string) {
		if _, _, err := repo.InitPrivate(ctx, t.TempDir(), bob, repo.From{Path: dir}, repo.Options{}); !fault.Is(err, fault.Restricted) {
			t.Errorf("fork: %v", err)
		}
	})
}

// TestOldRolesRunNoActions: the past, a branch and an open transaction all still have bob as a clerk.
func TestOldRolesRunNoActions(t *testing.T) {
	s := bankWithRules(t, "secret")
	bob := accountOf("bob")
	view, notes := s.As(bob), repo.Call{Contract: "bank", Action: "notes"}
	s.call("", "aergo_role", "grant", bobAsClerk)
	s.branch("old")
	sure(view.CallReadOnly(ctx, "old", bob, notes))
	open, aside := sure(view.Begin("main", bob)), sure(view.Begin("old", bob))
	defer aside.Rollback()
	s.call("", "aergo_role", "revoke", bobAsClerk)
	for what, err := range map[string]error{
		"in the past":             errorOnly(view.CallReadOnly(ctx, "main~1", bob, notes)),
		"on a branch":             errorOnly(view.CallReadOnly(ctx, "old", bob, notes)),
		"as another":              errorOnly(view.CallReadOnly(ctx, "main", accountOf("alice"), notes)),
		"in an open transaction":  errorOnly(open.CallReadOnly(ctx, view, notes)),
		"in a branch transaction": errorOnly(aside.Query(ctx, view, "CALL bank.notes()")),
		"writing there":           errorOnly(aside.Query(ctx, view, "CALL bank.pay('b', 1)")),
	} {
		if !fault.Is(err, fault.Restricted) {
			t.Errorf("%s: %v", what, err)
		}
	}

	// The calls and roles of others do not disturb a transaction.
	open = sure(view.Begin("main", bob))
	s.call("", "aergo_role", "grant", args{"contract": "bank", "role": "clerk", "account": string(accountOf("carol"))})
	if got := sure(open.CallReadOnly(ctx, view, repo.Call{Contract: "bank", Action: "mine"})).Rows; fmt.Sprint(got) != "[[b]]" {
		t.Error(got)
	}
}

// TestRulesAreNotOlderThanRows: in one submission bob loses his right to the notes, a secret is noted, and he asks for it.
func TestRulesAreNotOlderThanRows(t *testing.T) {
	const tables = `DIALECT 2; CREATE TABLE note (id INTEGER PRIMARY KEY, body TEXT, views INTEGER); CREATE TABLE member (account TEXT PRIMARY KEY);
		CREATE ACTION visit() PUBLIC AS BEGIN UPDATE note SET views = 1; END; ROLE (staff) MAY WRITE;`
	const rules = "READ RULE ON note FOR ROLE (clerk); READ RULE ON note FOR PUBLIC WHERE @caller IN (SELECT account FROM member);"
	bob := string(accountOf("bob"))
	sql := func(text string) repo.Call { return repo.Call{Contract: "desk", Action: text} }
	role := func(action, name string) repo.Call {
		return repo.Call{Contract: "aergo_role", Action: action, Args: args{"contract": "desk", "role": name, "account": bob}}
	}
	for name, c := range map[string]struct {
		source string
		gain   repo.Call
		loss   repo.RequestBody
	}{
		"a role":       {tables + rules, role("grant", "clerk"), role("revoke", "clerk")},
		"a first rule": {tables, sql("DELETE FROM member;"), repo.Deploy{Contract: "desk", Source: tables + rules}},
		"a subquery":   {tables + rules, sql("INSERT INTO member VALUES ('" + bob + "');"), sql("DELETE FROM member;")},
	} {
		s := begin(t, fixed(5501))
		s.grant(dd.Writer, "*", "bob")
		s.deploy("", "desk", c.source)
		sure(s.Call(ctx, s.key, role("grant", "staff")))
		sure(s.Call(ctx, s.key, c.gain))
		read := sure(s.As(accountOf("bob")).Typed(ctx, "", "UPDATE note SET views = 2 RETURNING body"))
		answers := sure(s.Repository.Run(ctx, s.key, s.askedBy(s.key, c.loss), s.askedBy(s.key, sql("INSERT INTO note VALUES (1, 'secret', 0);")),
			s.askedBy(keyOf("bob"), repo.Call{Contract: "desk", Action: "visit"}), s.askedBy(keyOf("bob"), read)))
		if got := s.query("", "SELECT body, views FROM note"); got != "secret|1\n" {
			t.Errorf("%s: the notes are %q", name, got)
		}
		if got := fmt.Sprint(answers[2].Changes, answers[3].Receipt.Rows); strings.Contains(got, "secret") {
			t.Errorf("%s: bob gets %s", name, got)
		}
	}
}

// TestResultsShowOnlyVisibleCells: bob's calls change and read hidden cells.
func TestResultsShowOnlyVisibleCells(t *testing.T) {
	s := bankWithRules(t, "secret")
	bob := keyOf("bob")
	for id, rows := range map[string]int{"b": 1, "secret": 0} {
		call := repo.Call{Contract: "bank", Action: "pay", Args: args{"id": id, "n": 1}}
		q, forwarded := s.askedBy(bob, call), []repo.Answer{{Waiting: true}}
		accepted := s.acceptedAlone(q)
		if err := cmp.Or(accepted.Err, s.Node(nil).AwaitForwarded(ctx, []request.Request{q}, forwarded)); err != nil {
			t.Fatal(err)
		}
		later := repo.Result{Changes: sure(s.Ledger().For(accountOf("bob")).Transaction(q.ID().String())).Changes}
		for i, res := range []repo.Result{sure(s.Call(ctx, bob, call)), accepted.Result, forwarded[0].Result, later} {
			if len(res.Changes) != rows || strings.Contains(fmt.Sprint(res.Changes), "secret") {
				t.Errorf("result %d of a payment to %s: %v", i, id, res.Changes)
			}
		}
	}
	res, err := s.Call(ctx, bob, repo.Call{Contract: "bank", Action: "due", Args: args{"id": "b"}})
	if !fault.Is(err, fault.UnstorableValue) || strings.Contains(fmt.Sprint(err, res.Receipt.Text, res.Receipt.Cause()), "secret") {
		t.Errorf("a note is no date: %v", err)
	}
}

// TestFilesNeedAVisibleCell: bob knows the name of another's paper, and gets it only when the bank gives it to him.
func TestFilesNeedAVisibleCell(t *testing.T) {
	s := bankWithRules(t, "secret")
	attach := func(id string) sqlcontract.File {
		w := s.Files().NewWriter()
		info := sure(w.Write(strings.NewReader("the paper of " + id)))
		if err := w.Flush(); err != nil {
			t.Fatal(err)
		}
		f := sqlcontract.File{Name: info.Name, Size: info.Size}
		s.call("", "bank", "attach", args{"id": id, "paper": f.String()})
		return f
	}
	reads := func(f sqlcontract.File) bool { return sure(s.As(accountOf("bob")).Node(nil).Names(f.Name)) }
	own, other := attach("b"), attach("secret")
	if !reads(own) || reads(other) {
		t.Errorf("bob reads his own: %v, the other: %v", reads(own), reads(other))
	}
	claim := repo.Call{Contract: "bank", Action: "attach", Args: args{"id": "b", "paper": other.String()}}
	if err := s.acceptedAlone(s.askedBy(keyOf("bob"), claim)).Err; !fault.Is(err, fault.FileIncomplete) {
		t.Errorf("bob puts the name into his own row: %v", err)
	}
	sure(s.Exec(ctx, s.key, "", "UPDATE bank.account SET paper = (SELECT paper FROM bank.account WHERE id = 'secret') WHERE id = 'b'"))
	if !reads(own) || !reads(other) {
		t.Errorf("bob reads his earlier paper: %v, the copied one: %v", reads(own), reads(other))
	}

	s.deploy("", "aergofs", `DIALECT 2; CREATE TABLE file (path TEXT PRIMARY KEY, version FILE NOT NULL);
		READ RULE ON file FOR PUBLIC WHERE path = '/open';`)
	sure(s.Exec(ctx, s.key, "", "INSERT INTO aergofs.file VALUES ('/open', ?), ('/closed', ?)", own.String(), other.String()))
	if list := sure(aergofs.Below(ctx, s.As(accountOf("bob")), "", "/")); len(list) != 1 || list[0].Path != "/open" {
		t.Errorf("bob lists %v", list)
	}
}

// TestReplicaWithHeaders: it cannot read the rules of main's head. That matters only if it has older rows under rules.
func TestReplicaWithHeaders(t *testing.T) {
	s := bankWithRules(t, "secret")
	from, headers, bob := liar{from: s.Node(s.key), key: publicOf(s.key)}, repo.FetchOptions{Headers: true}, publicOf(keyOf("bob"))
	bare, _ := s.clone(s.key, from, headers)
	if _, err := bare.Node(nil).Readable(bob); err != nil {
		t.Error(err)
	}
	older, _ := s.clone(s.key, from, full)
	s.deploy("", "later", noticeBoard)
	sure(older.Fetch(ctx, from, headers))
	if _, err := older.Node(nil).Readable(bob); !fault.Is(err, fault.Restricted) {
		t.Errorf("bob fetches the older rows: %v", err)
	}
}

// TestValidatorsApplyReadRules: their results are filtered, and they admit no precondition that tests a hidden row.
func TestValidatorsApplyReadRules(t *testing.T) {
	tier.Slow(t)
	virtually(t, func(t *testing.T) {
		_, _, servers := gatherLate(t, repo.Options{}, func(s *story) { s.grant(dd.Writer, "*", "bob") }, "acme", "bolt", "cargo", "dock")
		bolt, bob := servers["bolt"], keyOf("bob")
		bolt.openBank("secret")
		if res, err := bolt.Call(ctx, bob, pay("main")); err != nil || len(res.Changes) != 1 || strings.Contains(fmt.Sprint(res.Changes), "secret") {
			t.Errorf("%v, %v", res.Changes, err)
		}
		q := sure(request.Of(sure(bolt.Sign(bob, probingCall()))))
		if err := sure(bolt.Node(keyOf("bolt")).Accept(ctx, "", []request.Request{q}))[0].Err; !fault.Is(err, fault.Restricted) {
			t.Errorf("a precondition: %v", err)
		}

		// While bob loses the role with which he may use that precondition, he keeps sending it.
		bolt.call("", "aergo_role", "grant", bobAsClerk)
		var revoked repo.Result
		var calls sync.WaitGroup
		for i := range 12 {
			calls.Go(func() {
				if _, err := bolt.Call(ctx, bob, probingCall()); err != nil && !fault.Is(err, fault.Restricted) {
					t.Error(err)
				}
			})
			if i == 6 {
				calls.Go(func() {
					revoked = sure(bolt.Call(ctx, bolt.key, repo.Call{Contract: "aergo_role", Action: "revoke", Args: bobAsClerk}))
				})
			}
		}
		calls.Wait()
		position := sure(bolt.Ledger().Transaction(revoked.Transaction.String())).Position
		if head := bolt.query("", "SELECT block, transactions - 1 FROM log() LIMIT 1"); head != fmt.Sprintf("%s|%d\n", revoked.Block, position) {
			t.Errorf("the last transaction is %s, but the revocation is %s|%d", head, revoked.Block, position)
		}
	})
}
