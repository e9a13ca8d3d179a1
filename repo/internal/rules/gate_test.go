package rules_test

import (
	"context"
	"database/sql"
	"reflect"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqldriver"
)

// Each method of a Node that can fail counts as a write, unless it is listed here.
const (
	reading = `AwaitForwarded BaseOf Begin BucketStatus CallReadOnly CannotProduce CannotSign CannotStore CheckWaitingImports Conflicts ConflictsWhere PeekConflicts Failed
		MayWriteRows MissingFiles TakesSource MustPublish Names NextKey Outdated ParsedCall Plain Plan PlanPushTo PlanWork Present PresentForStatement PullsByRenewing Query Recipients
		Refresh RowsAffected SettledMerge Status Typed ValidatorStatus Verify Waiting OwnWaiting OwnWork Watch WriteSnapshot`
	// A server runs these for its readers. They may publish a head or reserve keys, but change no row and no branch.
	serving = "Ask KeyCounter ProveConsistency ProveRow ProveTransaction Readable ReadableByPeer SignFor WithOwnersApprovals WriteBundle"
	// These return no error.
	infallible = `Ahead AllowChanged As Dir Follow FollowWith FullProofs GitDir IsAhead Ledger LinkProofs Moved
		NeedsTransaction Node Observe Offline OnErase OnMerge OnReview QueueLength Reconfigured RetryFailed RunValidator Sealing SetCallTimeout
		Unpublished Via With WithMessage WithPromises WithoutQueue`
)

var errReadOnly = fault.Code(fault.ReadOnlyQuery)

// writing has the arguments without which a method would only read.
var writing = map[string][]any{
	"Archive": {struct{ repo.ArchivePlace }{}},
	"Exec":    {"", takeTen},
	"Files":   {true},
}

func TestAReadOnlyViewWritesNothing(t *testing.T) {
	s := newShop(t)
	view, before := s.As(s.owner), s.refs()
	for _, v := range []*repo.Repository{view, view.Ahead().WithMessage("mine").With(repo.Options{Sealer: s.key})} {
		for _, m := range methodsOf(v.Node(s.key)) {
			switch {
			case m.isIn(reading), m.isIn(serving), m.isIn(infallible):
			case !m.canFail():
				t.Errorf("%s cannot refuse: make sure that it writes nothing in a view, and list it", m.name)
			case m.name == "Close":
				check(s.try(m))
			default:
				wantError(t, m.name, s.try(m, writing[m.name]...), errReadOnly)
			}
		}
	}

	node := view.Node(s.key)
	node.RunValidator(ctx, nil, func(err error) { wantError(t, "RunValidator", err, errReadOnly) })
	wantError(t, "a link", node.Follow(nil, nil).Settle(ctx, nil, true), errReadOnly)
	wantError(t, "Commit", errorOf(s.selling().Commit(ctx, view, s.key)), errReadOnly)
	for _, database := range []string{"", "site"} {
		db := sql.OpenDB(sqldriver.Connector(view, sqldriver.Options{Key: s.key, Database: database}))
		wantError(t, "the driver", errorOf(db.Exec("CREATE TABLE post (id INTEGER PRIMARY KEY)")), errReadOnly)
		check(db.Close())
	}

	must(view.Call(ctx, s.key, repo.Call{Contract: "shop", Action: "echo"}))
	must(view.Merge(ctx, nil, "trial", repo.MergeOptions{DryRun: true}))
	if s.refs() != before {
		t.Error("the view has changed the store")
	}
}

func TestACancelledContextWritesNothing(t *testing.T) {
	s := newShop(t)
	writer := must(s.NewWriter(s.key, "", 0, nil))
	check(writer.Add(ctx, 1, sell))
	before := s.refs()

	for _, m := range append(methodsOf(s.Node(s.key)), methodsOf(writer)...) {
		endsByContext := m.name == "FollowBucket"
		if takes[context.Context](m) && m.canFail() && !m.isIn(reading) && !endsByContext {
			wantError(t, m.name, s.try(m, cancelled()), context.Canceled)
		}
	}
	for _, database := range []string{"", "site"} {
		conn := must(sqldriver.Connector(s.Repository, sqldriver.Options{Key: s.key, Database: database}).Connect(ctx))
		for _, m := range methodsOf(conn) {
			if takes[context.Context](m) {
				wantError(t, m.name, s.try(m, cancelled(), "CREATE TABLE post (id INTEGER PRIMARY KEY)"), context.Canceled)
			}
		}
		check(conn.Close())
	}
	if s.refs() != before {
		t.Error("the store has changed")
	}

	tx := s.selling()
	wantError(t, "a statement", errorOf(tx.Query(cancelled(), s.Repository, takeTen)), context.Canceled)
	must(tx.Commit(ctx, s.Repository, s.key))
	s.wantRow("without the cancelled statement", "[90]", "SELECT n FROM shop.stock")
}

func TestViewsKeepTheirSettings(t *testing.T) {
	s := newShop(t)
	for _, m := range methodsOf(s.Ahead()) {
		if m.Type().NumOut() != 1 || m.Type().Out(0) != reflect.TypeFor[*repo.Repository]() {
			continue
		}
		var args []reflect.Value
		for parameter := range m.Type().Ins() {
			args = append(args, reflect.Zero(parameter))
		}
		view := m.Call(args)[0].Interface().(*repo.Repository)
		if want := m.name != "As"; view.IsAhead() != want {
			t.Errorf("Ahead().%s().IsAhead() is not %t", m.name, want)
		}
	}
	if s.With(repo.Options{Patience: time.Second}).Ahead().Node(nil).IsAhead() {
		t.Error("a Node shows the waiting calls")
	}
}
