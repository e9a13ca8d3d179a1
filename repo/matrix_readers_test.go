package repo_test

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/history"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// asked is what a reader asks for: things of one branch.
type asked struct {
	branch    string
	id        branch.ID
	block, tx objectstore.Hash
	tag       string // of block
}

// question is a reading method of a Ledger.
type question struct {
	name string
	ask  func(l *ledger.Ledger, x asked) (any, error)
}

// questions are all methods of a Ledger that answer by what the reader may read.
var questions = []question{
	{"Branch", func(l *ledger.Ledger, x asked) (any, error) { return l.Branch(x.branch) }},
	{"Branches", func(l *ledger.Ledger, x asked) (any, error) { return l.Branches() }},
	{"RemoteHeads", func(l *ledger.Ledger, x asked) (any, error) { return l.RemoteHeads() }},
	{"Record", func(l *ledger.Ledger, x asked) (any, error) { return l.Record(x.branch) }},
	{"SignedFor", func(l *ledger.Ledger, x asked) (any, error) {
		if rec := l.SignedFor(x.id[:]); rec.Name != "" {
			return rec, nil
		}
		return nil, branch.NotFound(branch.Name(x.branch))
	}},
	{"Resolve", func(l *ledger.Ledger, x asked) (any, error) { return l.Resolve(x.branch) }},
	{"Resolve: earlier", func(l *ledger.Ledger, x asked) (any, error) { return l.Resolve(x.branch + "~1") }},
	{"Resolve: number", func(l *ledger.Ledger, x asked) (any, error) { return l.Resolve(x.branch + "#1") }},
	{"Resolve: id", func(l *ledger.Ledger, x asked) (any, error) { return l.Resolve(x.block.Short()) }},
	{"Resolve: tag", func(l *ledger.Ledger, x asked) (any, error) { return l.Resolve(x.tag) }},
	{"StateOf", func(l *ledger.Ledger, x asked) (any, error) { return l.StateOf(x.block.String()) }},
	{"MergeBase", func(l *ledger.Ledger, x asked) (any, error) { return l.MergeBase("main", x.branch) }},
	{"DiffSchema", func(l *ledger.Ledger, x asked) (any, error) { return l.DiffSchema("main#0", x.branch) }},
	{"Diff", func(l *ledger.Ledger, x asked) (any, error) {
		var list []ledger.RowDiff
		return &list, l.Diff(ctx, "main", x.branch, func(d ledger.RowDiff) error { list = append(list, d); return nil })
	}},
	{"Log", func(l *ledger.Ledger, x asked) (any, error) { return logOf(l, "main.."+x.branch) }},
	{"Log: all", func(l *ledger.Ledger, x asked) (any, error) { return logOf(l, "--all") }},
	{"Contracts", func(l *ledger.Ledger, x asked) (any, error) { return l.Contracts(x.branch) }},
	{"ActiveContract", func(l *ledger.Ledger, x asked) (any, error) {
		c, err := l.ActiveContract(x.branch, "bank")
		return c != nil, err
	}},
	{"Contract", func(l *ledger.Ledger, x asked) (any, error) {
		_, info, err := l.Contract(x.branch, "bank")
		return info, err
	}},
	{"Updates", func(l *ledger.Ledger, x asked) (any, error) {
		var list []ledger.Update
		return &list, l.Updates(ctx, x.branch, objectstore.Hash{}, func(u ledger.Update) error { list = append(list, u); return nil })
	}},
	{"Used", func(l *ledger.Ledger, x asked) (any, error) { return l.Used(x.branch, accountOf("alice"), "order 7") }},
	{"Alter", func(l *ledger.Ledger, x asked) (any, error) {
		draft, err := l.Alter(x.branch, sqlcontract.Draft{}, "CREATE TABLE bank.note (id INTEGER PRIMARY KEY)")
		return draft.Source, err
	}},
	{"Names", func(l *ledger.Ledger, x asked) (any, error) { return l.Names() }},
	{"Block", func(l *ledger.Ledger, x asked) (any, error) { return l.Block(x.block.String()) }},
	{"Transaction", func(l *ledger.Ledger, x asked) (any, error) { return l.Transaction(x.tx.String()) }},
	{"TransactionID", func(l *ledger.Ledger, x asked) (any, error) { return l.TransactionID(x.tx.Short()) }},
	{"Find", func(l *ledger.Ledger, x asked) (any, error) { return l.Find(x.tx) }},
	{"FindOn", func(l *ledger.Ledger, x asked) (any, error) { return l.FindOn(x.block, x.tx, 0) }},
	{"Appearances", func(l *ledger.Ledger, x asked) (any, error) { return l.Appearances(x.tx) }},
	{"BlocksOf", func(l *ledger.Ledger, x asked) (any, error) { return l.BlocksOf(x.tx) }},
	{"PublishedBy", func(l *ledger.Ledger, x asked) (any, error) {
		rec, _, err := l.PublishedBy(x.block, ledger.Before)
		return rec, err
	}},
	{"OpenMerge", func(l *ledger.Ledger, x asked) (any, error) {
		source, _, err := l.OpenMerge("main")
		return source, err
	}},
	{"Opened", func(l *ledger.Ledger, x asked) (any, error) {
		rec, err := l.Record("main")
		if err != nil {
			return nil, err
		}
		open, choices, _, err := l.Opened(rec.ID)
		return []any{open.Source, choices}, err
	}},
	{"EachValue", func(l *ledger.Ledger, x asked) (any, error) {
		var list []string
		_, err := l.EachValue(ctx, func(v ledger.Value) { list = append(list, v.Block.String()+" "+v.Text) })
		slices.Sort(list)
		return list, err
	}},
	{"MergedInto", func(l *ledger.Ledger, x asked) (any, error) {
		head, err := l.Resolve("main")
		if err != nil {
			return nil, err
		}
		has, _, err := l.MergedInto(x.id, head)
		return has, err
	}},
	{"MergedInto: block", func(l *ledger.Ledger, x asked) (any, error) {
		main, err := l.Record("main")
		if err != nil {
			return nil, err
		}
		has, _, err := l.MergedInto(main.ID, x.block)
		return has, err
	}},
	{"CompareMerge", func(l *ledger.Ledger, x asked) (any, error) { return l.CompareMerge(x.block, nil) }},
	{"OverwrittenIn", func(l *ledger.Ledger, x asked) (any, error) { return l.OverwrittenIn(x.block) }},
	{"Upstream", func(l *ledger.Ledger, x asked) (any, error) { return l.Upstream(ledger.Branch{From: x.block}) }},
	{"history.Of", asks("SELECT * FROM txs(?1)")},
	{"history.Of: log", asks("SELECT * FROM log(?1)")},
	{"history.Of: events", asks("SELECT * FROM events(?1)")},
	{"history.Of: history", asks("SELECT * FROM history('bank.account') WHERE ?1 > ''")},
	{"history.Of: blame", asks("SELECT * FROM blame('bank.account') WHERE ?1 > ''")},
	{"history.Of: diff", asks("SELECT * FROM diff('bank.account', ?1)")},
	{"history.Of: another state", func(l *ledger.Ledger, x asked) (any, error) {
		return asks("SELECT * FROM bank.account AS OF '"+x.branch+"' WHERE ?1 > ''")(l, x)
	}},
	{"history.Bisect", func(l *ledger.Ledger, x asked) (any, error) {
		return history.Bisect(ctx, l, "", x.branch, "SELECT * FROM bank.account")
	}},
	{"history.Bisect: from", func(l *ledger.Ledger, x asked) (any, error) {
		return history.Bisect(ctx, l, x.branch+"#1", x.branch, "SELECT * FROM bank.account")
	}},
	{"history.Bisect: another state", func(l *ledger.Ledger, x asked) (any, error) {
		return history.Bisect(ctx, l, "", "main", "SELECT a.balance + b.balance FROM bank.account a, bank.account AS OF '"+x.branch+"' b")
	}},
	{"audit.WhatIf", func(l *ledger.Ledger, x asked) (any, error) {
		return audit.WhatIf(ctx, l, "main#1", x.branch, audit.If{Without: x.tx})
	}},
	{"audit.WhatIf: since", func(l *ledger.Ledger, x asked) (any, error) {
		return audit.WhatIf(ctx, l, x.branch+"~1", x.branch, audit.If{})
	}},
	{"history.Of: diff to", asks("SELECT * FROM diff('bank.account', 'main', ?1)")},

	{"Directory", func(l *ledger.Ledger, x asked) (any, error) { return l.Directory() }},
	{"DirectoryHead", func(l *ledger.Ledger, x asked) (any, error) { return l.DirectoryHead() }},
	{"DirectoryOverview", func(l *ledger.Ledger, x asked) (any, error) { return l.DirectoryOverview() }},
	{"DirectoryBlock", func(l *ledger.Ledger, x asked) (any, error) { return l.DirectoryBlock("1") }},
	{"DirectoryLog", func(l *ledger.Ledger, x asked) (any, error) {
		var list []dd.Entry
		return &list, l.DirectoryLog(ctx, 0, func(e dd.Entry) error { list = append(list, e); return nil })
	}},
	{"Identities", func(l *ledger.Ledger, x asked) (any, error) { return l.Identities() }},
	{"Identity", func(l *ledger.Ledger, x asked) (any, error) { i, _, err := l.Identity("erin"); return i, err }},
	{"Grants", func(l *ledger.Ledger, x asked) (any, error) { return l.Grants() }},
	{"Peers", func(l *ledger.Ledger, x asked) (any, error) { return l.Peers() }},
	{"Peer", func(l *ledger.Ledger, x asked) (any, error) { p, _, err := l.Peer("p"); return p, err }},
	{"Tags", func(l *ledger.Ledger, x asked) (any, error) { return l.Tags() }},
	{"Tag", func(l *ledger.Ledger, x asked) (any, error) { return l.Tag("first") }},
	{"NameOf", func(l *ledger.Ledger, x asked) (any, error) { return l.NameOf(accountOf("erin")), nil }},
	{"Origin", func(l *ledger.Ledger, x asked) (any, error) { return l.Origin() }},
}

// asks reads the past of main by a query that is given the branch.
func asks(sql string) func(l *ledger.Ledger, x asked) (any, error) {
	return func(l *ledger.Ledger, x asked) (any, error) {
		root, err := l.StateOf("main")
		if err != nil {
			return nil, err
		}
		tree, err := l.TreeOf(root)
		if err != nil {
			return nil, err
		}
		defer tree.Close()
		head, err := l.Resolve("main")
		if err != nil {
			return nil, err
		}
		past := history.Of(l, head)
		if past.Access, err = l.Access(); err != nil {
			return nil, err
		}
		rows, err := tree.QueryAt(ctx, root, past, sql, x.branch)
		if err != nil {
			return nil, err
		}
		defer rows.Close()
		var list [][]any
		for rows.Next() {
			list = append(list, rows.Values())
		}
		return list, rows.Err()
	}
}

// unasked are the other methods, by the reason why they do not ask who reads.
var unasked = map[string]string{
	"they are the tools of the packages that judge and write a ledger": `FileBlocks Files FilesIn FilesOf WantedFiles Store States Now Nodes History DD Engine Verifier Parts PartOf PastOf Load LoadAt Over Provisional Real Forget Index IndexRows Unindexed DistrustIndex
		Hosted MayAccept ProposedTo AcceptingAccount SigningAccount SignsFor Approver MakesTeamTable SourceToDeploy CopiedRolesIn LacksEditorRole FirstGrants EditAdvice
		ActsAsOwner ApproverOf Authority DeploysOnlyPersonal IsOpen IsTeams JoiningFor MayAcceptAt OutsideTeam RightsIn Standing
		SignedForTeam CloseMerge ForgetMoves LogMove RemoveBranch WithHeldValues`,
	"they take what the caller has read": `Bodies RecentBodies Changes EachChange RecentLayouts ContractStates Entry Describe BranchByID DiffTable DiffWith HeadState ContractState TreeOf TreeIn Nearest Judged Ran Since Partial MergeInput Overwritten OverwrittenAgain OverwrittenByCell TakenBack Held PastFor
		Pins Speaker Remains Counts MayContinue MayMerge Within CutOff Stands Later Behind DirectoryBranches StateFor OtherLine ChosenAt Message TableName BroughtEvents MissingEvents StoredKey DeploysOf RowDiffs
		RetryCommand CheckShareableBlock MayMergeInto SharedHead ChangeOf ChangeUpTo Continues Lands`,
	"they tell a reader nothing, or what he gave: TestReaderSeesNoLocalPast": `Reflog MovesOf RowName`,
	"they tell what an account may do, which they are given":                 `Access AccessOf GuardStatements CheckUnrestricted HasReadRules Filter CheckAction CheckHeader CheckTransaction MayProduce MayWrite MayRun CheckRead ExportDirectory ExportReplacement IsSoleProducer MayChangeFiles AccountFor KeysOf`,
	"they tell nothing that the ledger id and main do not":                   `ID Owner ErasedIDs ErasedFile Origins Current CurrentName Shallow Period Free Called For CurrentEngine CheckWritable`,
}

func logOf(l *ledger.Ledger, rev string) (any, error) {
	var list []ledger.Entry
	return &list, l.Log(ctx, rev, false, 0, func(e ledger.Entry) error { list = append(list, e); return nil })
}

// TestReaderSeesOnlyHisOwn asks every reading method as four readers. To who may not read the
// branch vault, each answer is the same as if there was none.
func TestReaderSeesOnlyHisOwn(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	var known []string
	for _, q := range questions {
		name, _, _ := strings.Cut(q.name, ": ")
		known = append(known, name)
	}
	for _, list := range unasked {
		known = append(known, strings.Fields(list)...)
	}
	for i := range reflect.TypeFor[*ledger.Ledger]().NumMethod() {
		if name := reflect.TypeFor[*ledger.Ledger]().Method(i).Name; !slices.Contains(known, name) {
			t.Errorf("Ledger.%s is new: add it to questions, or to unasked with a reason", name)
		}
	}

	s := bureau(t, 4700)
	s.grant(dd.Reader, "main", "erin")
	s.branch("vault")
	s.register("vault") // only then it can have a tag
	s.call("vault", "bank", "open", args{"id": "gold", "balance": int64(7)})
	if _, err := s.Tag(ctx, s.key, "first", "main", ""); err != nil {
		t.Fatal(err)
	}
	s.call("", "bank", "credit", args{"id": "a", "n": int64(5)}) // a conflict
	res := s.call("vault", "bank", "credit", args{"id": "a", "n": int64(20)})
	if _, err := s.Tag(ctx, s.key, "sealed", "vault", ""); err != nil {
		t.Fatal(err)
	}
	if m, err := s.Merge(ctx, s.key, "vault", repo.MergeOptions{Consistent: true, Disclose: true}); err != nil || len(m.Conflicts) == 0 {
		t.Fatalf("no merge is open: %+v, %v", m, err)
	}
	vault := asked{"vault", idOf(s, "vault"), res.Block, res.Transaction, "sealed"}
	none := asked{"nowhere", hashOf("no branch"), hashOf("no block"), hashOf("no call"), "nothing"}

	ask := func(l *ledger.Ledger, q question, x asked) (answer, text string, err error) {
		v, err := q.ask(l, x)
		if err == nil {
			data, e := json.Marshal(v)
			if e != nil {
				t.Fatal(q.name, e)
			}
			answer = string(data)
		}
		text = fmt.Sprint(answer, err)
		for _, x := range []asked{vault, none} { // an answer may repeat the question
			text = strings.NewReplacer(x.branch, "BRANCH", x.tag, "TAG", x.block.String(), "BLOCK", x.block.Short(), "BLOCK", x.tx.String(), "TX", x.tx.Short(), "TX").Replace(text)
		}
		return answer, text, err
	}
	for _, q := range questions {
		whole, _, err := ask(s.Ledger(), q, vault)
		if err != nil {
			t.Errorf("%s for the folder's owner: %v", q.name, err)
		}
		for _, who := range []string{"alice", "dave"} { // they read everything
			if answer, _, err := ask(s.Ledger().For(accountOf(who)), q, vault); answer != whole || err != nil {
				t.Errorf("%s for %s: %s, %v\nwant %s", q.name, who, answer, err, whole)
			}
		}
		erin := s.Ledger().For(accountOf("erin"))
		answer, got, _ := ask(erin, q, vault)
		if _, want, _ := ask(erin, q, none); got != want {
			t.Errorf("%s tells erin that there is something:\n%s\nof what is not there:\n%s", q.name, got, want)
		}
		secrets := []string{"gold", vault.tx.String()}
		if !slices.Contains([]string{"Directory", "DirectoryBlock", "DirectoryLog", "DirectoryOverview", "Tags"}, q.name) { // members know names and tags
			secrets = append(secrets, "vault", vault.id.String(), vault.block.String())
		}
		for _, secret := range secrets {
			if strings.Contains(answer, secret) {
				t.Errorf("%s shows erin %s: %s", q.name, secret, answer)
			}
		}
		for _, who := range []string{"nobody", ""} {
			l := s.Ledger().For("")
			if who != "" {
				l = s.Ledger().For(accountOf(who))
			}
			if answer, _, err := ask(l, q, vault); err == nil && !slices.Contains([]string{"null", "[]", `""`}, answer) {
				t.Errorf("%s tells %q: %s", q.name, who, answer)
			}
		}
	}
	// What is granted counts at once, for a reader who is there already.
	erin := s.Ledger().For(accountOf("erin"))
	s.grant(dd.Reader, "vault", "erin")
	if _, err := erin.Block(vault.block.String()); err != nil {
		t.Error(err)
	}
}

// TestReaderSeesNoLocalPast: erin may read only stacked, which begins at a block of vault. She gets neither the name of vault, nor
// the name that a table has there later, nor the reflog.
func TestReaderSeesNoLocalPast(t *testing.T) {
	s := bureau(t, 4701)
	s.grant(dd.Reader, "stacked", "erin")
	s.branch("vault")
	s.call("vault", "bank", "open", args{"id": "gold", "balance": int64(7)})
	if _, err := s.CreateBranch("stacked", "vault", s.key, false); err != nil {
		t.Fatal(err)
	}
	s.call("stacked", "bank", "pay", args{"id": "a", "n": int64(1)})
	s.undo("stacked", 1)
	if _, err := s.Alter(ctx, s.key, "vault", "ALTER TABLE bank.account RENAME TO hoard"); err != nil {
		t.Fatal(err)
	}
	key, err := wire.AppendKey(nil, "bank", "account", "a")
	if err != nil {
		t.Fatal(err)
	}
	for l, sees := range map[*ledger.Ledger]bool{s.Ledger(): true, s.Ledger().For(accountOf("erin")): false} {
		stacked, err := l.Branch("stacked")
		if err != nil {
			t.Fatal(err)
		}
		if up, err := l.Upstream(stacked); (up.Name == "vault") != sees || (err == nil) != sees || strings.Contains(fmt.Sprint(err), "vault") {
			t.Errorf("sees %v: the upstream is %q, %v", sees, up.Name, err)
		}
		if name := l.RowName(mustBlock(s, "vault").ID, ledger.HeldRow{Key: key}); strings.Contains(name, "hoard") != sees {
			t.Errorf("sees %v: the row is %s", sees, name)
		}
		all, err1 := l.Reflog()
		own, err2 := l.MovesOf(stacked.ID)
		if (len(all) > 0) != sees || (len(own) > 0) != sees || err1 != nil || err2 != nil {
			t.Errorf("sees %v: the reflog has %v and %v: %v, %v", sees, all, own, err1, err2)
		}
	}
}
