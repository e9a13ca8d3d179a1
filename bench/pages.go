package main

import (
	"cmp"
	"context"
	"crypto"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/web/webui"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// pages measures the pages for browsers, of a ledger with a table of a million rows and 10,000 blocks, or as many as the
// command line says. The branch of the compare begins 10,000 blocks before the end.
func pages(b *bench) {
	blocks := cmp.Or(b.count, 10_000)
	r, key := b.ledger()
	defer func() { _ = r.Close() }()
	l := &book{Repository: r, key: key, ctx: context.Background(), rows: mergeRows}
	must(l.Deploy(l.ctx, key, "", "shop", editSource))
	for at := 0; at < l.rows; at += 10_000 {
		l.call("", "fill", map[string]any{"from": int64(at), "n": int64(10_000)})
	}
	for i := range blocks {
		if i == max(blocks-10_000, 0) {
			must(l.CreateBranch("eu", "main", key, false))
			for i := range 10 {
				l.edit("eu", 500+i, 1)
			}
		}
		l.edit("", i%100, 1)
	}
	check(l.Change(l.ctx, key, dd.SetVisibility{Public: true}))
	check(r.Close())
	began := time.Now()
	r = must(repo.Open(r.Dir(), repo.Options{}))
	get := pagesOf(r, key)
	get("/")
	figure("opening the ledger, and its first page", time.Since(began).Round(time.Millisecond), "aim 500ms")
	aims := map[string]string{"rows": "50ms at 1M blocks", "compare": "200ms"}
	var every, first []time.Duration
	for _, path := range []string{
		"/", "/history", "/blocks/main", fmt.Sprint("/blocks/main~", blocks/2), "/tables", "/tables/shop/item", "/tables/shop/item?page=100", "/tables/shop/item?sort=-price", "/tables/shop/item?column=id&sign=is&value=777777",
		fmt.Sprint("/tables/shop/item?at=main~", blocks/2), "/rows/shop/item?key=7", "/rows/shop/item?key=777777", "/compare/main...eu", "/contracts", "/contracts/shop", "/sql?q=SELECT+*+FROM+shop.item+WHERE+id+>+500000",
		fmt.Sprint("/tables/shop/item?page=", l.rows/100), "/tables/shop/item?facet=price", "/tables/shop/item?column=price&sign=at+least&value=500&column=id&sign=more+than&value=1000",
		"/tables/shop/item?search=777", "/tables/shop/item?search=777&count=all", "/search?q=teapot", "/rows/shop/item?key=7&column=price",
		"/files", "/requests", "/activity", "/people", "/trust", "/check",
	} {
		var all []time.Duration
		for range 9 {
			timed(&all, func() { get(path) })
		}
		every, first = append(every, all...), append(first, all[0])
		figure(path, median(all).Round(100*time.Microsecond), fmt.Sprintf("at first %v; aim %s", all[0].Round(100*time.Microsecond), cmp.Or(aims[strings.Split(path, "/")[1]], "100ms")))
	}
	slices.Sort(every)
	figure("95 % of these pages take at most", every[len(every)*95/100].Round(100*time.Microsecond), "aim 100ms at 100,000 blocks")
	slow := slices.DeleteFunc(slices.Clone(first), func(d time.Duration) bool { return d <= 100*time.Millisecond })
	figure("pages whose first view takes over 100ms", len(slow), fmt.Sprint("of ", len(first)))
}

// people measures the pages about people, with 100,000 members or as many as the command line says.
func people(b *bench) {
	members := cmp.Or(b.count, 100_000)
	r, key := b.ledger()
	defer func() { _ = r.Close() }()
	check(r.Change(context.Background(), key, dd.SetVisibility{Public: true}))
	enrolMany(r, key, members)
	check(r.Close())
	r = must(repo.Open(r.Dir(), repo.Options{}))
	get := pagesOf(r, key)
	for _, path := range []string{"/", "/people", "/people?from=member-5", "/people?from=z", fmt.Sprint("/people/member-", members/2), "/trust", "/people.json"} {
		first := repeat(1, func() { get(path) })
		figure(path, repeat(3, func() { get(path) }).Round(100*time.Microsecond), fmt.Sprint("at first ", first.Round(100*time.Microsecond)))
	}
}

// pagesOf returns a function that requests a page of a public ledger.
func pagesOf(r *repo.Repository, key crypto.Signer) func(path string) {
	show := webui.New(webui.Options{
		Gateway: gateway.New(gateway.Options{
			Find: func(path string, _ []byte) (gateway.Ledger, string, error) {
				return gateway.Ledger{Repository: r, Producer: key}, strings.TrimPrefix(path, "shop"), nil
			},
			Failed: func(path string, err error) { fmt.Println(path, err) },
		}),
		Clone: func(string, objectstore.Hash) string { return "" },
	})
	return func(path string) {
		w := httptest.NewRecorder()
		if show.ServeHTTP(w, httptest.NewRequest("GET", "/shop"+path, nil)); w.Code != http.StatusOK {
			check(fmt.Errorf("%s: status %d", path, w.Code))
		}
	}
}
