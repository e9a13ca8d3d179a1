package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	mathrand "math/rand/v2"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/tool/templates"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/server"
	"github.com/aergo-git/aergo-git/sync"
)

const (
	marketClients = 64
	maxInspected  = 1000 // buyers who log in afterwards
	licencePrice  = int64(1_000_000_000)
)

// openMarket is a served public ledger with the confidential templates coin and market, which anybody can call.
type openMarket struct {
	ctx    context.Context
	r      *repo.Repository
	seller crypto.Signer // also the owner, and the sponsor of all fees
	at     server.Addresses
	http   *http.Client
}

type buyer struct {
	key   crypto.Signer
	order string
	sale  objectstore.Hash // the transaction
}

// market lets many buyers without a role buy a licence over HTTP. Then some of them log in, and must find only their own purchases.
func market(b *bench) {
	m := serveMarket(b)
	buyers := make([]buyer, cmp.Or(b.count, 2000))
	for i := range buyers {
		buyers[i] = buyer{key: must(keys.New(nil)), order: rand.Text()}
	}
	m.fund(buyers)
	directory := must(m.r.Ledger().DD().Head()).Block().ID

	alone := repeat(21, m.memberCalls)
	var crowded []time.Duration
	took, cpu := eachBuyer(buyers, func(client, i int) {
		m.buy(&buyers[i])
		if client == 0 {
			timed(&crowded, m.memberCalls)
		}
	})
	figure(fmt.Sprintf("%d buyers without a role approve and buy", len(buyers)), perSecond(len(buyers), took), fmt.Sprintf("%v of CPU each, with the client", cpu))
	figure("a member's call meanwhile", median(crowded).Round(10*time.Microsecond), fmt.Sprintf("alone: %v", alone.Round(10*time.Microsecond)))

	mathrand.Shuffle(len(buyers), func(i, j int) { buyers[i], buyers[j] = buyers[j], buyers[i] })
	sample := buyers[:min(len(buyers), maxInspected)]
	took, cpu = eachBuyer(sample, func(_, i int) { m.inspect(buyers[i], buyers[(i+1)%len(buyers)]) })
	figure(fmt.Sprintf("%d log in, and find only their own sale and coins", len(sample)), perSecond(len(sample), took), fmt.Sprintf("%v of CPU each, with the client", cpu))

	seller := m.login(m.seller)
	defer seller.Close()
	m.expect(seller, "SELECT count(*) AS sales FROM market.sale", fmt.Sprintf(`[{"sales":%d}]`, len(buyers)))
	if must(m.r.Ledger().DD().Head()).Block().ID != directory {
		check(fmt.Errorf("the buyers have changed the directory"))
	}
	figure("disk for each buyer", fmt.Sprint(int(size(m.r.Dir()))/len(buyers), " bytes"), "with the SQLite cache")
}

// eachBuyer runs do for all buyers in concurrent clients. It returns the whole time, and the processor time for one buyer.
func eachBuyer(buyers []buyer, do func(client, i int)) (took, cpu time.Duration) {
	began, used := time.Now(), processTime()
	sideBySide(marketClients, func(client int) {
		for i := client; i < len(buyers); i += marketClients {
			do(client, i)
		}
	})
	return time.Since(began), ((processTime() - used) / time.Duration(len(buyers))).Round(time.Microsecond)
}

func serveMarket(b *bench) *openMarket {
	ctx, stop := context.WithCancel(context.Background())
	m := &openMarket{ctx: ctx, http: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: marketClients}}}
	m.r, m.seller = b.ledger()
	b.stops = append(b.stops, stop)
	for _, name := range []string{"coin", "market"} {
		source, _, _ := templates.Confidential(name, string(must(templates.Files.ReadFile(name+".sql"))), "")
		must(m.r.Deploy(ctx, m.seller, "", name, source))
	}
	must(m.r.Call(ctx, m.seller, repo.Call{Contract: "market", Action: "offer", Args: map[string]any{"id": "pro", "what": "Tea Pro", "price": licencePrice}}))
	must(m.r.Call(ctx, m.seller, repo.Call{Contract: "coin", Action: "sponsor", Args: map[string]any{"account": "anybody", "amount": 1000 * licencePrice}}))
	owner := keys.Account(m.seller)
	for _, change := range []dd.Change{
		dd.SetVisibility{Public: true},
		dd.SetPrice{ID: must(m.r.Ledger().Branch("main")).ID, PerMillion: uint64(licencePrice), Coin: "coin", Owner: owner},
		dd.OpenContract{Contract: "coin", Owner: owner},
		dd.OpenContract{Contract: "market", Owner: owner},
	} {
		check(m.r.Change(ctx, m.seller, change))
	}
	ready, ended := make(chan server.Addresses, 1), make(chan error, 1)
	go func() {
		ended <- server.Serve(ctx, m.r, server.Options{Key: m.seller, Listen: "localhost:0", Log: slog.New(slog.DiscardHandler), Ready: func(at server.Addresses) { ready <- at }})
	}()
	select {
	case m.at = <-ready:
		b.stops = append(b.stops, func() { <-ended; _ = m.r.Close() })
	case err := <-ended:
		check(err)
	}
	return m
}

// fund gives each buyer the price of a licence.
func (m *openMarket) fund(buyers []buyer) {
	eachBuyer(buyers, func(_, i int) {
		to := string(keys.Account(buyers[i].key))
		must(m.r.Call(m.ctx, m.seller, repo.Call{Contract: "coin", Action: "transfer", Args: map[string]any{"to": to, "amount": licencePrice}}))
	})
}

func (m *openMarket) buy(b *buyer) {
	b.sale = m.send(b.key,
		repo.Call{Contract: "coin", Action: "approve", Args: map[string]any{"spender": "market", "amount": licencePrice}},
		repo.Call{Contract: "market", Action: "buy", Args: map[string]any{"id": b.order, "offer": "pro", "seller": string(keys.Account(m.seller))}})
}

func (m *openMarket) memberCalls() {
	m.send(m.seller, repo.Call{Contract: "coin", Action: "approve", Args: map[string]any{"spender": "market", "amount": int64(0)}})
}

// send signs calls and posts them together. It returns the id of the last one.
func (m *openMarket) send(key crypto.Signer, calls ...repo.Call) (last objectstore.Hash) {
	var lines []string
	for _, c := range calls {
		signed := must(m.r.Ask(m.ctx, key, c, ""))
		lines, last = append(lines, must(signed.Request.Encode())), signed.ID
	}
	res := must(m.http.Post(m.at.API+"/transactions", "text/plain", strings.NewReader(strings.Join(lines, "\n"))))
	defer res.Body.Close()
	if body := must(io.ReadAll(res.Body)); bytes.Count(body, []byte(`"status":"ok"`)) != len(calls) {
		check(fmt.Errorf("the calls were answered %s", body))
	}
	return last
}

// inspect reads whole tables as a buyer, and asks for the transaction of another one.
func (m *openMarket) inspect(me, other buyer) {
	c := m.login(me.key)
	defer c.Close()
	m.expect(c, "SELECT id FROM market.sale UNION ALL SELECT holder FROM coin.holding", fmt.Sprintf(`[{"id":%q},{"id":%q}]`, me.order, keys.Account(me.key)))
	if status, body := m.get(c, "/transactions/"+other.sale.String()); other.order != me.order && status != http.StatusNotFound {
		check(fmt.Errorf("another buyer's transaction was answered with %d: %s", status, body))
	}
}

func (m *openMarket) login(key crypto.Signer) *sync.Client {
	return &sync.Client{Address: must(sync.ParseAddress(m.at.Clone)), Key: key}
}

func (m *openMarket) get(c *sync.Client, path string) (status int, body []byte) {
	res := must(c.Do(must(http.NewRequestWithContext(m.ctx, http.MethodGet, m.at.API+path, nil))))
	defer res.Body.Close()
	return res.StatusCode, must(io.ReadAll(res.Body))
}

// expect runs a query, and compares its rows with compact JSON.
func (m *openMarket) expect(c *sync.Client, sql, want string) {
	_, body := m.get(c, "/query?sql="+url.QueryEscape(sql))
	var result struct{ Rows json.RawMessage }
	check(json.Unmarshal(body, &result))
	if got := must(json.Marshal(result.Rows)); string(got) != want {
		check(fmt.Errorf("%s gives %.500s, not %s", sql, body, want))
	}
}
