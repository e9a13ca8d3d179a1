package edit

import (
	"crypto"
	"encoding/json"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/engine/mergechoice"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/tables"
)

// importer is a person who imports on a branch.
type importer struct {
	office
	who, branch string
}

func (i importer) Repository() *repo.Repository { return i.repo }
func (i importer) Key() crypto.Signer           { return ledgertest.Key(i.who) }
func (i importer) BranchName() string           { return i.branch }

func (o office) imports(who, branch, csv string) {
	o.Helper()
	options := tables.ImportOptions{Database: "d", Tables: []string{"t"}, Mode: tables.Replace}
	_, err := tables.ImportFrom(o.Context(), importer{o, who, branch}, "t.csv", strings.NewReader(csv), options)
	o.check(err)
}

func (o office) editsGrid(who, branch string, edits string) {
	o.Helper()
	o.does(who, "save-rows", input{"branch": branch, "contract": "d", "table": "t", "message": "Corrections", "edits": json.RawMessage(edits)}, "Saved")
}

func (o office) requiresReview(approvals int) {
	o.Helper()
	protection, err := change.Protection(o.repo.Ledger(), "main", ledger.Protection{Approvals: approvals})
	o.check(err)
	o.check(o.repo.Change(o.Context(), ledgertest.Key("alice"), protection))
	o.check(o.repo.Change(o.Context(), ledgertest.Key("alice"), dd.ReviewGrant("main")))
}

// review returns what the page of request 1 shows.
func (o office) review() mergerequest.Review {
	o.Helper()
	book, err := mergerequest.Open(o.repo)
	o.check(err)
	q, err := book.Get(o.Context(), 1)
	o.check(err)
	review, err := book.Review(o.Context(), q)
	o.check(err)
	o.check(review.Problem)
	return review
}

// shown returns what the forms on that page send.
func (o office) shown(more input) input {
	o.Helper()
	review := o.review()
	m := review.Preview
	return joined(input{"number": "1", "from": "draft", "into": "main", "source": m.Source, "target": m.Target, "request": m.Request, "effect": m.Effect}, more)
}

const allRows = "group_concat(id || x || n, ' ' ORDER BY id)"

// importedBesideAnEdit returns an office in which an author asks to merge the next version of a list, while alice has edited it on main.
func importedBesideAnEdit(t *testing.T, author, next string) office {
	tier.Slow(t)
	o := newOffice(t)
	mergerequest.EnforceRefusals(o.repo)
	o.imports("alice", "main", "id,x,n\n1,a,10\n2,b,20\n3,c,30\n")
	o.does("alice", "enable-merge-requests", input{}, "are on")
	o.does(author, "create-branch", draft, "is created")
	o.imports(author, "draft", next)
	o.editsGrid("alice", "main", `[{"old": {"id": "1", "x": "a", "n": "10"}, "new": {"x": "A", "n": "12"}}, {"old": {"id": "2", "n": "20"}, "new": {"n": "22"}}]`)
	o.does(author, "open-request", o.sides(), "number: 1")

	review := o.review()
	var paths []string
	for _, c := range review.Preview.Conflicts {
		paths = append(paths, jsonview.ConflictPath(c))
	}
	if got := strings.Join(paths, " "); got != "d.t[1].n d.t[2].n" {
		t.Fatalf("the conflicts are %s, want one for each of two cells", got)
	}
	return o
}

var (
	nextLists = map[string]string{
		"same columns": "id,x,n\n1,a,11\n2,b,21\n4,d,40\n",
		"a new column": "id,x,n,y\n1,a,11,p\n2,b,21,q\n4,d,40,r\n",
	}
	oneOfEach = input{"choices": []input{{"path": "d.t[1].n", "take": "theirs"}, {"path": "d.t[2].n", "take": "ours"}}}
)

const withOneOfEach = "1A11 2b22 4d40"

func TestTheReviewerResolvesAnImportByCell(t *testing.T) {
	for name, next := range nextLists {
		t.Run(name, func(t *testing.T) {
			o := importedBesideAnEdit(t, "bob", next)
			o.requiresReview(0)
			o.does("alice", "finish-request", o.shown(oneOfEach), "Done")
			o.has("main", allRows, withOneOfEach)
		})
	}
}

func TestTheAuthorResolvesAnImportBeforeItsApproval(t *testing.T) {
	o := importedBesideAnEdit(t, "alice", nextLists["a new column"])
	o.requiresReview(1)
	if review := o.review(); !review.TakesChoices(true) || review.TakesApprovals() {
		t.Error("the request does not ask for the choices first")
	}

	o.does("alice", "merge", joined(o.sides(), input{"number": "1"}, oneOfEach), "have asked")
	o.has("main", allRows, "1A12 2b22 3c30")
	o.does("carol", "approve-request", o.shown(nil), "Done") // it releases the merge
	o.has("main", allRows, withOneOfEach)
}

func TestTheAuthorResolvesAnImportAfterItsReview(t *testing.T) {
	o := importedBesideAnEdit(t, "alice", nextLists["same columns"])
	o.requiresReview(0)
	if review := o.review(); review.TakesChoices(true) || !review.TakesApprovals() {
		t.Error("the request does not ask for the review first")
	}

	o.does("alice", "finish-request", o.shown(oneOfEach), "nobody has approved your merge request")
	o.does("carol", "approve-request", o.shown(nil), "Done")
	if review := o.review(); len(review.Approved) != 1 {
		t.Errorf("the request is approved by %v", review.Approved)
	}
	o.does("alice", "finish-request", o.shown(oneOfEach), "Done")
	o.has("main", allRows, withOneOfEach)
}

func TestOutdatedChoicesAreMadeAgain(t *testing.T) {
	o := importedBesideAnEdit(t, "bob", nextLists["same columns"])
	o.does("bob", "merge", joined(o.sides(), input{"number": "1"}, oneOfEach), "have asked")
	o.editsGrid("alice", "main", `[{"old": {"id": "1", "n": "12"}, "new": {"n": "13"}}]`)
	if review := o.review(); len(review.Preview.Conflicts) != 2 {
		t.Fatalf("the request has the conflicts %v", review.Preview.Conflicts)
	}
	o.does("alice", "finish-request", o.shown(oneOfEach), "Done")
	o.has("main", allRows, withOneOfEach)
}

func TestTheReviewerKeepsTwoRowsWithOneNumber(t *testing.T) {
	tier.Slow(t)
	o := newOffice(t)
	o.imports("alice", "main", "id,x,n\n1,a,10\n")
	o.does("alice", "enable-merge-requests", input{}, "are on")
	o.does("bob", "create-branch", draft, "is created")
	o.editsGrid("bob", "draft", `[{"new": {"id": "2", "x": "b", "n": "20"}}]`)
	o.editsGrid("alice", "main", `[{"new": {"id": "2", "x": "c", "n": "30"}}]`)
	o.does("bob", "open-request", o.sides(), "number: 1")

	conflict := o.review().Preview.Conflicts[0]
	options, err := BothOptions(conflict, mergechoice.NewSuspects(o.repo.Ledger()))
	if err != nil || len(options) != 1 || !strings.HasPrefix(options[0][1], "Keep both rows") {
		t.Fatalf("the page offers %q, %v", options, err)
	}
	o.does("alice", "finish-request", o.shown(input{"choices": []input{{"path": jsonview.ConflictPath(conflict), "take": "both"}}}), "Done")
	o.has("main", allRows, "1a10 2c30 3b20")
}
