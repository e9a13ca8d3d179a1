package token

import (
	"crypto/ed25519"
	"encoding/base64"
	"net/http"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// The first message is one of the tests of the Standard Webhooks libraries.
func TestSignedMessages(t *testing.T) {
	const secret, id, at, body = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", "msg_p5jXN8AQM9LWM0D4loKWxJek", "1614265330", `{"test": 2432232314}`
	const good = "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="
	pair := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	public := "whpk_" + base64.StdEncoding.EncodeToString(pair.Public().(ed25519.PublicKey))
	signed := "v1a," + base64.StdEncoding.EncodeToString(ed25519.Sign(pair, []byte(id+"."+at+"."+body)))
	for _, c := range []struct {
		why, key, id, at, signature, body string
		late                              time.Duration
		good                              bool
	}{
		{"as it was sent", secret, id, at, good, body, 0, true},
		{"after a minute, with an older key beside", secret, id, at, "v1,AAAA v1a,AAAA " + good, body, time.Minute, true},
		{"with a public key", public, id, at, signed, body, 0, true},
		{"sent again later", secret, id, at, good, body, 6 * time.Minute, false},
		{"from the future", secret, id, at, good, body, -6 * time.Minute, false},
		{"another id", secret, "msg_2", at, good, body, 0, false},
		{"another time", secret, id, "1614265331", good, body, 0, false},
		{"another body", secret, id, at, good, body + "\n", 0, false},
		{"no signature", secret, id, at, "", body, 0, false},
		{"no time", secret, id, "", good, body, 0, false},
		{"a signature of the other kind", public, id, at, good, body, 0, false},
		{"another key", "whsec_AAAA", id, at, good, body, 0, false},
	} {
		h := http.Header{}
		h.Set("webhook-id", c.id)
		h.Set("webhook-timestamp", c.at)
		h.Set("webhook-signature", c.signature)
		err := Token{Name: "payments", Sender: c.key}.Signed(h, []byte(c.body), time.Unix(1614265330, 0).Add(c.late))
		if (err == nil) != c.good || err != nil && !fault.Is(err, "AG0501") {
			t.Errorf("%s: %v", c.why, err)
		}
	}
	dir := Folder(t.TempDir())
	if _, err := Make(dir, "payments"); err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"whsec_", "secret", "whpk_AAAA", "whsec_?", "sk_AAAA"} {
		if _, err := SignedBy(dir, "payments", key, ""); !fault.Is(err, "AG0113") {
			t.Errorf("%s is a key: %v", key, err)
		}
	}
	if k, err := SignedBy(dir, "payments", secret, ""); err != nil || k.Sender != secret {
		t.Error(k.Sender, err)
	}
}
