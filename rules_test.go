package aergo_test

import (
	"context"
	"database/sql"
	"fmt"
	"io"
	"io/fs"
	"reflect"
	"slices"
	"strings"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/keys"
)

// These tests find the methods of DB by reflection, so that a new one cannot miss a rule.

// withoutContext has the methods that only return something, and Close.
var withoutContext = strings.Fields("BranchName Close Database Handler ID Key Repository SQL")

// callAll calls each method that takes a context, with arguments that would write, and returns the errors by the methods' names.
func callAll(t *testing.T, ctx context.Context, db *aergo.DB) map[string]error {
	texts := map[string]string{"Branch": "new", "Grant": keys.PublicLine(must(keys.New(nil)), ""), "Prove": "shop.item"}
	byType := map[reflect.Type]any{
		reflect.TypeFor[context.Context]():     ctx,
		reflect.TypeFor[aergo.Role]():          aergo.Writer,
		reflect.TypeFor[fs.FS]():               files("more.sql", "DIALECT 2; CREATE TABLE t (id INTEGER PRIMARY KEY);"),
		reflect.TypeFor[bool]():                true,
		reflect.TypeFor[io.Writer]():           io.Discard,
		reflect.TypeFor[[]aergo.MergeRule]():   aergo.MergeRule{},
		reflect.TypeFor[[]any]():               "tea",
		reflect.TypeFor[func(*sql.Tx) error](): func(tx *sql.Tx) error { return errorOf(tx.Exec("DELETE FROM shop.item")) },
	}

	errs := map[string]error{}
	for method, fn := range reflect.ValueOf(db).Methods() {
		if slices.Contains(withoutContext, method.Name) {
			continue
		}
		if fn.Type().NumIn() == 0 || fn.Type().In(0) != reflect.TypeFor[context.Context]() {
			t.Fatalf("%s takes no context", method.Name)
		}
		byType[reflect.TypeFor[string]()] = "trial"
		if text, isSpecial := texts[method.Name]; isSpecial {
			byType[reflect.TypeFor[string]()] = text
		}

		var args []reflect.Value
		for parameter := range fn.Type().Ins() {
			arg := reflect.Zero(parameter)
			if value, isKnown := byType[parameter]; isKnown {
				arg = reflect.ValueOf(value)
			}
			args = append(args, arg)
		}
		results := fn.Call(args)
		errs[method.Name] = errorIn(results[len(results)-1])
	}
	return errs
}

// errorIn returns an error, or the first one of an iterator.
func errorIn(result reflect.Value) error {
	if result.Kind() == reflect.Func {
		for _, result = range result.Seq2() {
			break
		}
	}
	err, _ := result.Interface().(error)
	return err
}

func refsOf(db *aergo.DB) string {
	var text strings.Builder
	check(db.Repository().Ledger().Store().Refs("", func(name string, value []byte) error {
		return errorOf(fmt.Fprintf(&text, "%s=%x\n", name, value))
	}))
	return text.String()
}

func TestACancelledContextWritesNothing(t *testing.T) {
	o := newOffice(t)
	van := o.van(nil)
	exec(van, "CALL shop.sell('tea', 1)")
	exec(must(o.Branch(ctx, "trial")), "CALL shop.sell('tea', 1)")
	cancelled, cancel := context.WithCancel(ctx)
	cancel()

	for _, db := range []*aergo.DB{o.DB, van} {
		before := refsOf(db)
		for name, err := range callAll(t, cancelled, db) {
			wantError(t, fmt.Errorf("%s: %w", name, err), context.Canceled)
		}
		if refsOf(db) != before {
			t.Error("the store has changed")
		}
	}
	dir := t.TempDir()
	wantError(t, errorOf(aergo.Open(cancelled, dir, aergo.Options{Key: o.Key()})), context.Canceled)
	wantError(t, errorOf(aergo.Open(ctx, dir, aergo.Options{})), aergo.ErrNotFound)
}

func TestAClosedDBRefusesEverything(t *testing.T) {
	db := newShop(t)
	trial, handle := must(db.Branch(ctx, "trial")), db.SQL()
	check(trial.Close())
	wantTea(t, trial, "stock", "10")

	waiting, head := make(chan error), headOf(db)
	go func() { waiting <- errorIn(reflect.ValueOf(db.Changes(ctx, head))) }()
	check(db.Close())
	check(db.Close())
	wantError(t, <-waiting, aergo.ErrClosed)

	for _, closed := range []*aergo.DB{db, trial} {
		for name, err := range callAll(t, ctx, closed) {
			wantError(t, fmt.Errorf("%s: %w", name, err), aergo.ErrClosed)
		}
	}
	if handle.Ping() == nil {
		t.Error("the handle of SQL is open")
	}
	wantError(t, errorOf(db.SQL().Exec("DELETE FROM shop.item")), aergo.ErrClosed)
	wantError(t, errorOf(db.Database("site").Exec("CREATE TABLE t (id)")), aergo.ErrClosed)
}

func TestASwitchRedirectsNothing(t *testing.T) {
	db := newShop(t)
	exec(must(db.Branch(ctx, "trial")), "CALL shop.sell('tea', 1)")
	look := must(db.Branch(ctx, "look"))
	check(db.Repository().Switch("look"))
	before := headOf(look)

	check(db.Grant(ctx, keys.PublicLine(db.Key(), ""), "shop.clerk"))
	must(db.Merge(ctx, "trial", nil))
	must(db.Database("site").Exec("CREATE TABLE t (id INTEGER PRIMARY KEY)"))
	wantTea(t, must(db.Branch(ctx, "from-main")), "stock", "9")
	for change := range db.Diff(ctx, "HEAD", "main") {
		t.Errorf("HEAD differs from main: %+v", change)
	}
	callAll(t, ctx, db)
	if headOf(look) != before {
		t.Error("a write has landed on the current branch")
	}
}

func TestValuesAreCopied(t *testing.T) {
	db := open(t, "", aergo.Options{})
	check(db.Migrate(ctx, files("store.sql", "DIALECT 2; CREATE TABLE file (id INTEGER PRIMARY KEY, content BLOB);")))
	exec(db, "INSERT INTO store.file VALUES (1, x''), (2, x'')")
	exec(must(db.Branch(ctx, "trial")), "UPDATE store.file SET content = ?", []byte("theirs"))
	exec(db, "UPDATE store.file SET content = ?", []byte("ours"))

	buffer := make([]byte, 1)
	must(db.Merge(ctx, "trial", func(c aergo.Conflict) aergo.Choice {
		clear(c.Theirs["content"].([]byte))
		buffer[0] = 'a' + byte(c.Key["id"].(int64))
		return c.Set(buffer)
	}))
	wantValue(t, db.SQL(), "62,63", "SELECT group_concat(hex(content)) FROM store.file")
	wantValue(t, db.SQL(), "746865697273", "SELECT hex(content) FROM store.file AS OF 'trial' WHERE id = 1")
}
