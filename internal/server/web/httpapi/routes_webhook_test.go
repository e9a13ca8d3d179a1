package httpapi

import (
	"encoding/json"
	"errors"
	"net/http"
	"testing"

	"github.com/aergo-git/aergo-git/internal/server/gateway"
)

// A shop gets the messages of a payment service, which knows nothing of ledgers.
func TestReceive(t *testing.T) {
	m := open(t)
	for _, c := range []struct {
		who, what, id string
		code          int
		status        string // or the code of the error
		repeated      bool
	}{
		{"", `POST /in/shop.receive {"order":1}`, "", 401, "AG0501", false},
		{"alice", `POST /in/shop.receive {"order":1}`, "msg_1", 200, "ok", false},
		{"alice", `POST /in/shop.receive {"order":1}`, "msg_1", 200, "ok", true},
		{"alice", `POST /in/shop.receive {"order":2}`, "msg_1", 403, "AG0434", false}, // not the same message
		{"alice", `POST /in/shop.receive {"order":1}`, "", 200, "ok", false},          // without an id each counts
		{"alice", `POST /in/shop.receive {"order":0}`, "", 200, "failed", false},      // the contract has refused it for ever
		{"alice", `POST /in/shop.receive {"order":`, "", 400, "AG0113", false},
		{"alice", `POST /in/shop.receive`, "", 400, "AG0113", false},
		{"alice", `POST /in/shop.sell {"order":1}`, "", 422, "AG0403", false},
		{"alice", `POST /in/shop.add_item {"order":1}`, "", 403, "AG0501", false},
		{"alice", `POST /in/nowhere.receive {"order":1}`, "", 403, "AG0501", false},
		{"bob", `POST /in/shop.receive {"order":1}`, "", 404, "AG0501", false}, // he has no role
	} {
		w := m.ask(c.who, c.what, "Content-Type: application/cloudevents+json", "Webhook-Id: "+c.id)
		var got struct {
			Status, Code string
			Repeated     bool
		}
		if err := json.Unmarshal(w.Body.Bytes(), &got); err != nil {
			t.Fatal(err, w.Body)
		}
		if c.code != 200 {
			got.Status = got.Code
		}
		if w.Code != c.code || got.Status != c.status || got.Repeated != c.repeated {
			t.Errorf("%s: %s: %d %s", c.who, c.what, w.Code, w.Body)
		}
	}
}

// A token for signed messages is good for nothing else, so who finds it cannot use it.
func TestReceiveSigned(t *testing.T) {
	m := open(t)
	o := m.options()
	client := o.Authenticate
	o.Authenticate = func(r *http.Request) (gateway.Client, error) {
		c, err := client(r)
		c.Signed = func(h http.Header, body []byte) error {
			if h.Get("webhook-signature") != h.Get("webhook-id")+h.Get("webhook-timestamp")+string(body) {
				return errors.New("not signed")
			}
			return nil
		}
		return c, err
	}
	o.Failed = func(string, error) {}
	m.Handler = Handler(gateway.New(o))
	const message = ` {"order": 1}  `
	headers := []string{"Webhook-Id: 1", "Webhook-Timestamp: 2", "Content-Type: application/json"}
	if w := m.ask("alice", "POST /in/shop.receive "+message, append(headers, "Webhook-Signature: 12"+message)...); w.Code != 200 {
		t.Errorf("signed: %d %s", w.Code, w.Body)
	}
	if w := m.ask("alice", "POST /in/shop.receive "+message, append(headers, "Webhook-Signature: 12")...); w.Code == 200 {
		t.Errorf("not signed: %d %s", w.Code, w.Body)
	}
	for _, what := range []string{"GET /status", "GET /log", "GET /inside", `POST /calls {"contract": "shop", "action": "sell", "args": {"sku": "tea", "n": 1}}`} {
		if w := m.ask("alice", what); w.Code != 403 {
			t.Errorf("%s: %d %s", what, w.Code, w.Body)
		}
	}
}

func TestReceiveChecksTheChain(t *testing.T) {
	m := open(t)
	for chain, want := range map[string]int{"hook chain 1f.0: a > b": 200, "a, b": 400} {
		if w := m.ask("alice", `POST /in/shop.receive {"order":1}`, "Content-Type: application/json", "Aergo-Hook-Chain: "+chain); w.Code != want {
			t.Errorf("%s: %d %s", chain, w.Code, w.Body)
		}
	}
}
