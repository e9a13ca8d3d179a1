package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	gosync "sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// teammate is a person at a running host.
type teammate struct {
	*running
	key crypto.Signer
	ctx context.Context
}

// session returns a client with a connection of its own.
func (m teammate) session() (*hosting.Client, func()) {
	send, done := hosting.Dial(sync.Address{URL: m.url})
	c := &hosting.Client{Send: send, Key: m.key, Now: time.Now()}
	must(rand.Read(c.Seed[:]))
	return c, done
}

// publish hands a ledger to the host.
func (m teammate) publish(r *repo.Repository, place string) {
	c, done := m.session()
	defer done()
	to := m.client(place, m.key)
	defer to.Close()
	check(mergerequest.Enable(m.ctx, r, m.key))
	check(c.Publish(m.ctx, r, place, func() error {
		_, err := r.Push(m.ctx, m.key, to, []string{"main", mergerequest.Branch}, repo.FetchOptions{})
		return err
	}, func(list []dd.Change) error {
		for _, change := range list {
			check(r.Change(m.ctx, m.key, change))
		}
		return nil
	}))
}

// api sends a request to the API of a ledger, and returns its response.
func (m teammate) api(to *sync.Client, path string, body map[string]any) (response map[string]any) {
	q := must(http.NewRequest(http.MethodPost, strings.Replace(to.Address.URL, m.url, m.url+"/api/v1", 1)+path, bytes.NewReader(must(json.Marshal(body)))))
	q.Header.Set("Content-Type", "application/json")
	answer := must(to.Do(q))
	defer answer.Body.Close()
	if check(json.NewDecoder(answer.Body).Decode(&response)); answer.StatusCode != http.StatusOK || path == "/prepared" && response["status"] != "ok" {
		check(fmt.Errorf("%s: %v", path, response))
	}
	return response
}

// signs lets the host prepare a request, signs it and sends it, as a page does.
func (m teammate) signs(to *sync.Client, path string, body map[string]any) {
	body["key"] = must(keys.PublicKey(m.key))
	prepared := m.api(to, path, body)
	prepared["signature"] = must(m.key.Sign(nil, must(base64.StdEncoding.DecodeString(fmt.Sprint(prepared["message"]))), crypto.Hash(0)))
	m.api(to, "/prepared", prepared)
}

// newTeammate starts a host on which a key owns every folder that place uses for so many ledgers.
func newTeammate(b *bench, key crypto.Signer, ledgers int) teammate {
	config := "[accounts]\n"
	for i := 0; i < ledgers; i += 100 {
		config += fmt.Sprintf("%s = %q\n", hosting.OwnerOf(place(i)), keys.Account(key))
	}
	h := startHost(b, build(b), b.fresh(), config)
	b.stops = append(b.stops, h.end)
	return teammate{h, key, context.Background()}
}

// mergeButton measures the requests that the button Merge sends to a host: the approval, the merge, and the last entry of the merge request.
func mergeButton(b *bench) {
	l, ben := newBook(b, cmp.Or(b.count, 100_000)), must(keys.New(nil))
	defer func() { _ = l.Close() }()
	check(l.Change(l.ctx, l.key, dd.Grant{Role: dd.Writer, Pattern: "*", Account: keys.Account(ben)}))
	ann := newTeammate(b, l.key, 1)
	ann.publish(l.Repository, place(0))
	to, bens := ann.client(place(0), l.key), ann.client(place(0), ben)
	var pages, merges []time.Duration
	for n := 1; n <= 9; n++ {
		name := fmt.Sprint("idea", n)
		must(l.CreateBranch(name, "main", ben, false))
		source := must(l.Exec(l.ctx, ben, name, "UPDATE shop.item SET price = price + 1 WHERE id BETWEEN ?1 AND ?1 + 99", int64(n*1000))).Block.String()
		open, _, err := must(mergerequest.Open(l.Repository)).Ask(l.ctx, keys.Account(ben), name, "main", name, "")
		check(err)
		check(must(l.PushRequests(l.ctx, ben, bens, []string{name}, repo.FetchOptions{}, must(l.Ask(l.ctx, ben, open, "")).Request)).Err())
		ann.signs(to, "/prepare", editCall(n))
		var page struct {
			Merge struct{ Target, Effect string }
		}
		timed(&pages, func() {
			answer := must(to.Do(must(http.NewRequest(http.MethodGet, fmt.Sprintf("%s/merge-requests/%d.json", to.Address.URL, n), nil))))
			defer answer.Body.Close()
			check(json.NewDecoder(answer.Body).Decode(&page))
		})
		timed(&merges, func() {
			ann.signs(to, "/prepare/approval", map[string]any{"source": source, "target": page.Merge.Target, "effect": page.Merge.Effect})
			ann.signs(to, "/prepare/merge", map[string]any{"source": source, "message": name})
			ann.signs(to, "/prepare", map[string]any{"branch": mergerequest.Branch, "contract": mergerequest.Contract, "action": "finish", "args": map[string]any{"number": n, "source": source}})
		})
	}
	figure("the data of a merge request's page", median(pages).Round(time.Millisecond), fmt.Sprint("at most ", slices.Max(pages).Round(time.Millisecond)))
	figure(fmt.Sprintf("merge by button, 100 of %d rows", l.rows), median(merges).Round(time.Millisecond), fmt.Sprint("at most ", slices.Max(merges).Round(time.Millisecond), "; aim 300ms"))
}

func editCall(price int) map[string]any {
	return map[string]any{"contract": "shop", "action": "edit", "args": map[string]any{"from": price % 1000, "step": 1, "n": 1, "price": price + 1000}}
}

// manyHosted measures the memory of a host that produces 10,000 ledgers, or as many as the command line says, while 50 of them are written.
func manyHosted(b *bench) {
	const written, lasts = 50, 20 * time.Second
	ledgers := max(cmp.Or(b.count, 10_000), written)
	ann := newTeammate(b, must(keys.New(nil)), ledgers)
	together := func(n int, fn func(int)) {
		var group gosync.WaitGroup
		var ended atomic.Int64
		for i := range n {
			group.Go(func() { fn(i); ended.Add(1) })
		}
		if group.Wait(); ended.Load() < int64(n) {
			check(errors.New("a client has failed"))
		}
	}
	together(4, func(worker int) {
		c, done := ann.session()
		defer done()
		for i := written; i < ledgers; i++ {
			if c.Now = time.Now(); i/100%4 == worker {
				must(c.Create(ann.ctx, place(i)))
			}
		}
	})
	for i := range written {
		l := &book{Repository: must(repo.Init(b.fresh(), ann.key, repo.Options{})), key: ann.key, ctx: ann.ctx}
		must(l.Deploy(l.ctx, l.key, "", "shop", editSource))
		l.call("", "fill", map[string]any{"from": int64(0), "n": int64(1000)})
		ann.publish(l.Repository, place(i))
		check(l.Close())
	}
	var calls atomic.Int64
	end := time.Now().Add(lasts)
	together(written, func(i int) {
		to := ann.client(place(i), ann.key)
		for time.Now().Before(end) {
			ann.signs(to, "/prepare", editCall(int(calls.Add(1))))
		}
	})
	figure(fmt.Sprintf("peak memory of a host with %d ledgers, %d written", ledgers, written), ann.memory(), "aim 1 GB; calls: "+perSecond(int(calls.Load()), lasts))
}
