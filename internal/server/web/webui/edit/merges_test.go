package edit

import (
	"fmt"
	"maps"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

// diverged returns an office in which bob asks to merge his draft, after he and alice have run statements. The input names that merge.
func diverged(t *testing.T, onMain string, onDraft ...string) (office, input) {
	tier.Slow(t)
	o := newOffice(t)
	o.runs("alice", "main", "CREATE TABLE d.t (id INTEGER PRIMARY KEY, n INTEGER, x TEXT)")
	o.runs("alice", "main", "INSERT INTO d.t VALUES (1, 10, 'a')")
	o.does("alice", "enable-merge-requests", input{}, "are on")
	o.does("bob", "create-branch", draft, "is created")
	for _, sql := range onDraft {
		o.runs("bob", "draft", sql)
	}
	o.runs("alice", "main", onMain)

	sides := o.sides()
	o.does("bob", "open-request", sides, "number: 1")
	return o, sides
}

func (o office) runs(who, branch, sql string) {
	o.Helper()
	_, err := o.repo.Exec(o.Context(), ledgertest.Key(who), branch, sql)
	o.check(err)
}

func (o office) sides() input {
	b, err := o.repo.Ledger().Branch("draft")
	o.check(err)
	return input{"from": "draft", "into": "main", "source": b.Head}
}

// decision returns what the page of request 1 sends about its preview, together with more input.
func (o office) decision(more input) input {
	m, err := o.repo.Merge(o.Context(), nil, "draft", repo.MergeOptions{Into: "main", DryRun: true, NoFF: true, AsRequested: true})
	o.check(err)
	return joined(o.sides(), input{"number": "1", "target": m.Target, "request": m.Request, "effect": m.Effect}, more)
}

func joined(parts ...input) input {
	all := input{}
	for _, part := range parts {
		maps.Copy(all, part)
	}
	return all
}

func (o office) has(branch, expression, want string) {
	o.Helper()
	rows, err := o.repo.Query(o.Context(), branch, "SELECT "+expression+" FROM d.t")
	o.check(err)
	defer rows.Close()
	var got any
	for rows.Next() {
		o.check(rows.Scan(&got))
	}
	if fmt.Sprint(got) != want {
		o.Errorf("%s has %v, want %s", branch, got, want)
	}
}

func (o office) needsApproval() {
	protection, err := change.Protection(o.repo.Ledger(), "main", ledger.Protection{Approvals: 1})
	o.check(err)
	o.check(o.repo.Change(o.Context(), ledgertest.Key("alice"), protection))
}

func choosing(path, take string) input {
	return input{"choices": []input{{"path": path, "take": take}}}
}

func TestAWaitingMergeEndsWithoutAnError(t *testing.T) {
	for _, asker := range []string{"alice", "bob"} {
		o, sides := diverged(t, "UPDATE d.t SET x = 'alice'", "UPDATE d.t SET n = 5, x = 'bob'")
		o.does("alice", "finish-request", o.decision(nil), "conflicts remain")
		o.does(asker, "merge", joined(sides, choosing("d.t[1].x", "ours")), "have asked")
		o.does("alice", "finish-request", o.decision(input{"message": "Less"}), "Done")
		o.has("main", "n || x", "5alice")
	}
}

func TestAnApprovalIsOfTheMergeThatKeepsBothEdits(t *testing.T) {
	o, _ := diverged(t, "UPDATE d.t SET x = 'alice'", "UPDATE d.t SET n = 5, x = 'a'")
	o.needsApproval()
	o.does("carol", "approve-request", o.decision(nil), "Done")
	o.does("alice", "finish-request", o.decision(nil), "Done")
	o.has("main", "n || x", "5alice")
}

func TestTheMergeOfARequestAdoptsTheWorkOfAFormerWriter(t *testing.T) {
	o, _ := diverged(t, "UPDATE d.t SET x = 'alice'", "UPDATE d.t SET n = n - 1")
	mergerequest.EnforceRefusals(o.repo)
	bob := keys.Account(ledgertest.Key("bob"))
	o.check(o.repo.Change(o.Context(), ledgertest.Key("alice"), dd.Revoke{Role: dd.Writer, Pattern: "*", Account: bob}))

	o.does("alice", "finish-request", o.decision(nil), "Done")
	o.has("main", "n || x", "9alice")
}
