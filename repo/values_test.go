package repo_test

import (
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/repo"
)

const typed = `
DIALECT 1;
CREATE TABLE cell (id TEXT PRIMARY KEY, n INTEGER, t TEXT, b BLOB);
CREATE ACTION put(:id TEXT, :n INTEGER DEFAULT NULL, :t TEXT DEFAULT NULL, :b BLOB DEFAULT NULL) PUBLIC AS
BEGIN
  INSERT INTO cell VALUES (:id, :n, :t, :b);
  EMIT put(id => :id, n => :n);
END;
CREATE ACTION get(:n INTEGER) PUBLIC READONLY RETURNS (id TEXT, who TEXT) AS
BEGIN SELECT id, @caller FROM cell WHERE n = :n; END;
`

// TestArgumentsOfGo calls an action with the types of a Go program, and scans the rows.
func TestArgumentsOfGo(t *testing.T) {
	s := begin(t, fixed(900))
	s.deploy("", "box", typed)
	type name string
	at, seven := time.Date(2026, 12, 24, 18, 0, 0, 5e6, time.FixedZone("CET", 3600)), 7
	for i, c := range []struct {
		column string
		given  any
		want   any // nil: refused
	}{
		{"n", 1, int64(1)}, {"n", int8(-2), int64(-2)}, {"n", uint64(3), int64(3)}, {"n", true, int64(1)}, {"n", false, int64(0)},
		{"n", json.Number("12"), int64(12)}, {"n", &seven, int64(7)}, {"n", at, at.UnixMilli()}, {"n", time.Duration(9), int64(9)},
		{"t", name("tea"), "tea"}, {"t", at, "2026-12-24T17:00:00.005Z"}, {"b", json.RawMessage("{}"), []byte("{}")},
		{"n", uint64(math.MaxUint64), nil}, {"n", json.Number("1.5"), nil}, {"n", 1.0, nil}, {"n", at.Add(1), nil}, {"n", name("1"), nil},
		{"t", 1, nil}, {"t", json.Number("1"), nil}, {"b", name("x"), nil}, {"id", (*string)(nil), nil}, {"t", errors.New("x"), nil},
	} {
		given := args{"id": fmt.Sprint(i), c.column: c.given}
		res, err := s.Call(ctx, s.key, repo.Call{Contract: "box", Action: "put", Args: given, IdempotencyKey: fmt.Sprint(i)})
		if c.want == nil {
			f := fault.Of(err)
			if f == nil || f.ID != "AG0403" || f.Next == "" || !strings.Contains(f.Error(), "argument "+c.column+" ") || !res.Block.IsZero() {
				t.Errorf("%s = %#v: %v", c.column, c.given, err)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s = %#v: %v", c.column, c.given, err)
			continue
		}
		if again, err := s.Call(ctx, s.key, repo.Call{Contract: "box", Action: "put", Args: given, IdempotencyKey: fmt.Sprint(i)}); err != nil || !again.Repeated {
			t.Errorf("%#v again: %+v, %v", c.given, again, err)
		}
		if got := res.Receipt.Events[0].Map()["id"]; got != fmt.Sprint(i) {
			t.Errorf("the event says %v", got)
		}
		if got := s.query("", fmt.Sprintf("SELECT %s FROM box.cell WHERE id = '%d'", c.column, i)); got != fmt.Sprintln(c.want) {
			t.Errorf("%#v became %s", c.given, got)
		}
	}
	var id name
	var n int
	var text *string
	var when time.Time
	var null sql.NullInt64
	var raw []byte
	scan := func(query string, dest ...any) error {
		t.Helper()
		rows, err := s.Query(ctx, "", query)
		if err != nil {
			t.Fatal(err)
		}
		defer rows.Close()
		if !rows.Next() {
			t.Fatal("no row", rows.Err())
		}
		return rows.Scan(dest...)
	}
	if err := scan("SELECT id, n, t, n, b, t FROM box.cell WHERE id = '7'", &id, &when, &text, &null, &raw, new(any)); err != nil ||
		id != "7" || !when.Equal(at) || text != nil || null.Int64 != at.UnixMilli() || raw != nil {
		t.Error(id, when, text, null, raw, err)
	}
	if err := scan("SELECT t, t FROM box.cell WHERE id = '10'", &when, &text); err != nil || !when.Equal(at) || text == nil {
		t.Error(when, text, err)
	}
	for what, err := range map[string]error{
		"NULL":        scan("SELECT NULL", &n),
		"too large":   scan("SELECT 300", new(int8)),
		"no number":   scan("SELECT 'x'", &n),
		"one missing": scan("SELECT 1, 2", &n),
		"no pointer":  scan("SELECT 1", n),
	} {
		if code(err) != "AG0102" {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// TestCallThatReads calls a READONLY action like any other. This makes no block and needs
// no right to write.
func TestCallThatReads(t *testing.T) {
	s := begin(t, fixed(901))
	s.deploy("", "box", typed)
	s.call("", "box", "put", args{"id": "a", "n": 1})
	before := mustBlock(s, "").ID
	res, err := s.Call(ctx, keyOf("bob"), repo.Call{Contract: "box", Action: "get", Args: args{"n": 1}})
	if want := fmt.Sprintf("[[a %s]]", accountOf("bob")); err != nil || fmt.Sprint(res.Receipt.Rows) != want || res.Branch != "main" || !res.Block.IsZero() {
		t.Errorf("%+v, %v", res, err)
	}
	if mustBlock(s, "").ID != before {
		t.Error("a block was made")
	}
}
