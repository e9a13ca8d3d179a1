package importer

import (
	"context"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// TestKeyTwice imports a first file, and then one in which two rows would get the same key. Nothing of the second is signed.
func TestKeyTwice(t *testing.T) {
	t.Parallel()
	const dump = "--\n-- PostgreSQL database dump\n--\n\nCREATE TABLE public.t (id integer, n integer);\nCOPY public.t (id, n) FROM stdin;\n3\t30\n3\t990\n\\.\n\n--\n-- PostgreSQL database dump complete\n--\n"
	for name, c := range map[string]struct {
		first, key, second, want string
		other                    Other
	}{
		"new key":       {"id,n\n1,10\n", "id", "id,n\n3,30\n4,40\n3,990\n", "same key as line 2, and t can store only one of them: id = 3", Refuse},
		"update":        {"id,n\n1,10\n", "id", "id,n\n1,30\n1,990\n", "id = 1", Update},
		"skip":          {"id,n\n1,10\n", "id", "id,n\n2,30\n2,990\n", "id = 2", Skip},
		"composite":     {"day,payee,n\nmo,inn,1\n", "day,payee", "day,payee,n\ntu,inn,2\ntu,bar,2\ntu,inn,3\n", "day = tu, payee = inn", Refuse},
		"equal numbers": {"id,n\n1.5,10\n", "id", "id,n\n2,30\n2.0,990\n", "id = 2.0", Refuse},
		"empty key":     {"id,n\n1,10\n", "id", "id,n\n2,30\n,990\n", "id is empty", Refuse},
		"database":      {"id,n\n1,10\n", "id", "CREATE TABLE t (id INTEGER, n INTEGER); INSERT INTO t VALUES (3, 30), (3, 990)", "id = 3", Refuse},
		"dump":          {"id,n\n1,10\n", "id", dump, "id = 3", Refuse},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, o := books(t)
			first, err := openBytes(t, []byte(c.first), Options{Contract: "books", Tables: []string{"t"}, Key: strings.Split(c.key, ",")})
			if err == nil {
				_, err = first.Load(context.Background(), r, o)
			}
			if err != nil {
				t.Fatal(err)
			}
			var second *File
			if name == "database" {
				second = open(t, database(t, c.second), Options{Contract: "books"})
			} else if second, err = openBytes(t, []byte(c.second), Options{Contract: "books"}); err != nil {
				t.Fatal(err)
			}
			before, _ := r.Ledger().Resolve("main")
			o.Other = c.other
			if _, err := second.Load(context.Background(), r, o); !fault.Is(err, "AG0122") || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %s", err, c.want)
			}
			if after, err := r.Ledger().Resolve("main"); err != nil || after != before {
				t.Errorf("the refused import made a block: %v", err)
			}
		})
	}
}

// TestCountsStoredRows loads a file through an action that its owner has taught to ignore some rows.
func TestCountsStoredRows(t *testing.T) {
	t.Parallel()
	r, o := books(t)
	f, err := openBytes(t, []byte("id,n\n1,10\n2,-5\n3,30\n"), Options{Contract: "books"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := r.Deploy(context.Background(), o.Key, "", "books", strings.Replace(f.Draft.Source(), "WHERE true", "WHERE value ->> 1 > 0", 1)); err != nil {
		t.Fatal(err)
	}
	got, err := f.Load(context.Background(), r, o)
	if want := (Loaded{Rows: 2, Ignored: 1, Calls: 1, Blocks: 1}); err != nil || got != want {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}
