package browse

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// large makes a reader treat any table as a large one.
func large(Selection) (int64, error) { return ScanRows + 1, nil }

func TestSortedPagesShareASort(t *testing.T) {
	const rows, lines = sortWindow + 150, 100
	for _, c := range []struct{ dialect, keyType, key string }{{"1", "INTEGER", "n"}, {"2", "BIGINT", "n"}, {"2", "VARCHAR(9)", "'0x' || n"}} {
		t.Run(c.keyType, func(t *testing.T) {
			ctx, alice := t.Context(), ledgertest.Key("alice")
			shop := must(repo.InMemory(alice, repo.Options{}))
			defer shop.Close()
			source := fmt.Sprintf("DIALECT %s; CREATE TABLE item (id %s PRIMARY KEY, price INTEGER);", c.dialect, c.keyType)
			must(shop.Deploy(ctx, alice, "", "shop", source))
			const fill = "INSERT INTO shop.item WITH RECURSIVE s(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM s WHERE n < %d) SELECT %s, n %% 7 FROM s"
			must(shop.Exec(ctx, alice, "", fmt.Sprintf(fill, rows, c.key)))

			sorts := 0
			r := Reader{Context: ctx, Total: large, Cache: NewCache(), Query: func(ctx context.Context, sql string, args ...any) (list [][]any, err error) {
				sorts += strings.Count(sql, " DESC")
				result := must(shop.Query(ctx, "", sql, args...))
				defer result.Close()
				for result.Next() {
					list = append(list, result.Values())
				}
				return list, result.Err()
			}}
			contract := must(sqlcontract.Compile("shop", source))
			s := All(contract, contract.Table("item"))
			s.Sort = "-price"
			want := must(r.Query(ctx, "SELECT * FROM shop.item ORDER BY -price, id"))
			for offset := 0; offset < rows; offset += lines {
				sql, args, err := r.PageSQL(s, offset, lines+1)
				if err != nil {
					t.Fatal(err)
				}
				if got := must(r.Query(ctx, sql, args...)); !reflect.DeepEqual(got, want[offset:min(offset+lines+1, rows)]) {
					t.Fatalf("the rows after %d are %v", offset, got)
				}
			}
			if sorts != 2 {
				t.Errorf("the table was sorted %d times, want 2", sorts)
			}
		})
	}
}

func TestASlowCountWaitsUntilItIsAskedFor(t *testing.T) {
	contract := must(sqlcontract.Compile("shop", "DIALECT 1; CREATE TABLE item (name TEXT PRIMARY KEY);"))
	s := All(contract, contract.Table("item"))
	s.Search = "tea"
	synctest.Test(t, func(t *testing.T) {
		r := Reader{Context: t.Context(), Total: large, Cache: NewCache(), Query: func(ctx context.Context, _ string, _ ...any) ([][]any, error) {
			select {
			case <-time.After(time.Second):
				return [][]any{{int64(7)}}, nil
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}}
		expect := func(when, want string, wait time.Duration) {
			t.Helper()
			began := time.Now()
			if got := fmt.Sprint(r.QuickCount(s)); got != want || time.Since(began) != wait {
				t.Errorf("%s: %s after %v, want %s after %v", when, got, time.Since(began), want, wait)
			}
		}
		expect("at first", "0 false <nil>", quickCountTimeout)
		expect("again", "0 false <nil>", 0)
		must(r.Count(s))
		expect("after a full count", "7 true <nil>", 0)
		r.Scope = "bob"
		expect("for another reader", "0 false <nil>", quickCountTimeout)
		r.Total = func(Selection) (int64, error) { return ScanRows, nil }
		expect("in a small table", "7 true <nil>", time.Second)

		r.Scope, r.Total = "carol", large
		r.Query = func(context.Context, string, ...any) ([][]any, error) { return nil, errors.New("damaged") }
		expect("with an error", "0 false damaged", 0)
	})
}
