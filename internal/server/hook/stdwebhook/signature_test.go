package stdwebhook

import (
	"crypto/ed25519"
	"encoding/base64"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// The example of the specification, version 1.4.
func TestSignatureOfTheStandard(t *testing.T) {
	seed, err := base64.StdEncoding.DecodeString("4uKPjji/dhB8w6GW3YYDnIMYvXcdHrvH6lidTr4Z+EY=")
	if err != nil {
		t.Fatal(err)
	}
	key := ed25519.NewKeyFromSeed(seed)
	if got := PublicKey(key.Public().(ed25519.PublicKey)); got != "whpk_uWKK13PfwqyOgrqT0OrWKcS2uVD7e89+oUKnkoPjx7w=" {
		t.Error(got)
	}
	const id, at = "msg_2KWPBgLlAfxdpx2AI54pPJ85f4W", 1674087231
	const message = `{"type":"contact.created","timestamp":"2022-11-03T20:26:10.344522Z","data":{"id":"1f81eb52-5198-4599-803e-771906343485"}}`
	h, err := Sign(key, "ep_2fVZdC8Kx9TR4ZoCqHWt3NnLgRb", id, time.Unix(at, 0), []byte(message))
	if err != nil {
		t.Fatal(err)
	}
	if got := h.Get("Webhook-Signature"); got != "v2a,kG9XaxZjAEpKB8KeQQb5G1Xp73YH5Rf5gxoWe7cg1kYMiyspdtZXe9w+dAwKeOurAwxfqmlOG/QR4m9s37DzAg==" {
		t.Error(got)
	}
}

var (
	key    = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	public = PublicKey(key.Public().(ed25519.PublicKey))
)

func TestAMessageIsForOneEndpoint(t *testing.T) {
	for _, c := range []struct {
		endpoint, id, body string
		valid              bool
	}{{"wh_a", "1", "{}", true}, {"wh_b", "1", "{}", false}, {"", "1", "{}", false}, {"wh_a", "", "{}", false}, {"wh_a", "1", "[]", false}} {
		h, err := Sign(key, "wh_a", c.id, time.Now(), []byte("{}"))
		if err != nil {
			t.Fatal(err)
		}
		v, err := NewVerifier(public, c.endpoint)
		if err != nil {
			t.Fatal(err)
		}
		if err := v.Verify(h, []byte(c.body), time.Now()); (err == nil) != c.valid || (err == ErrNoEndpoint) != (c.endpoint == "") {
			t.Errorf("%+v: %v", c, err)
		}
	}
	for key, endpoint := range map[string]string{"": "wh_a", "whsec_AAAA": "wh_a", public: "wh.a"} {
		if _, err := NewVerifier(key, endpoint); err == nil {
			t.Errorf("%q is accepted with %q", key, endpoint)
		}
	}
}

// TestJudges has the reference library verify a message, and sign a reply with a secret and with a key.
func TestJudges(t *testing.T) {
	tier.Needs(t)
	if exec.Command("node", "-e", `require("standardwebhooks")`).Run() != nil && os.Getenv("AERGO_REQUIRE_ALL_JUDGES") == "" {
		t.Skip("NOT JUDGED: the npm package standardwebhooks is not in NODE_PATH. make judges fails without it")
	}
	const body = `{"buyer": "Zoë"}`
	h, err := Sign(key, "wh_a", "7f.0", time.Now(), []byte(body))
	if err != nil {
		t.Fatal(err)
	}
	seed := base64.StdEncoding.EncodeToString(key.Seed())
	out, err := exec.Command("node", "-e", `
const {Webhook, WebhookAsymmetric, WebhookAsymmetricSigner} = require("standardwebhooks");
const [, key, seed, at, signature, body] = process.argv, time = new Date(at * 1000);
new WebhookAsymmetric("wh_a", [key]).verify(body, {"webhook-id": "7f.0", "webhook-timestamp": at, "webhook-signature": signature});
console.log(new Webhook(seed).sign("7f.0", time, body), new WebhookAsymmetricSigner("whsk_" + seed).sign("wh_b", "7f.0", time, body));`,
		public, seed, h.Get("Webhook-Timestamp"), h.Get("Webhook-Signature"), body).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	h.Set("Webhook-Signature", string(out))
	for key, endpoint := range map[string]string{"whsec_" + seed: "", public: "wh_b"} {
		v, err := NewVerifier(key, endpoint)
		if err == nil {
			err = v.Verify(h, []byte(body), time.Now())
		}
		if err != nil {
			t.Errorf("%s: %v", key, err)
		}
	}
}
