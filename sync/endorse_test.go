package sync

import (
	"crypto"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
)

func TestAPeerWithTheCertificateOfAnAuthority(t *testing.T) {
	keyOf := func(letter string) crypto.Signer { return ed25519.NewKeyFromSeed([]byte(strings.Repeat(letter, 32))) }
	alice, bob, mallory := keyOf("a"), keyOf("b"), keyOf("m")
	public, err := sign.KeyOf(bob)
	if err != nil {
		t.Fatal(err)
	}
	pin, err := PinOfKey(public)
	if err != nil {
		t.Fatal(err)
	}
	for name, x := range map[string]struct {
		server                            Options
		pinned, unknownAuthority, reached bool
	}{
		"bob endorses his name":              {server: Options{Signer: bob}, reached: true},
		"mallory has taken over his domain":  {server: Options{Signer: mallory}},
		"she relays to his own certificate":  {server: Options{Signer: bob, Server: pin}},
		"she relays to his new domain":       {server: Options{Signer: bob, Named: func(*url.URL) bool { return false }}},
		"alice does not know the authority":  {server: Options{Signer: bob}, unknownAuthority: true},
		"an address with a key stays pinned": {server: Options{Signer: bob}, pinned: true},
	} {
		t.Run(name, func(t *testing.T) {
			reached := false
			x.server.Find = func(_ string, key []byte) (Repository, bool) { reached = key != nil; return nil, false }
			s := httptest.NewUnstartedServer(Handler(x.server))
			s.TLS, s.Config.ErrorLog = &tls.Config{MaxVersion: tls.VersionTLS12}, log.New(io.Discard, "", 0)
			s.StartTLS()
			c := &Client{Address: Address{URL: s.URL + "/shop", Server: pin}, Key: alice, Peer: !x.pinned, roots: x509.NewCertPool()}
			if !x.unknownAuthority {
				c.roots.AddCert(s.Certificate())
			}
			err := c.Speak(t.Context(), []byte("a vote"))
			s.Close()
			if reached != x.reached || fault.Is(err, fault.ServerKeyMismatch) == x.reached {
				t.Errorf("the vote has arrived: %v, %v", reached, err)
			}
		})
	}
}

func TestTheErrorPageOfAProxyAccusesNobody(t *testing.T) {
	for _, status := range []int{http.StatusBadGateway, http.StatusGatewayTimeout, http.StatusRequestEntityTooLarge} {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "<html>", status) }))
		err := (&Client{Address: Address{URL: s.URL + "/shop"}}).Speak(t.Context(), []byte("a vote"))
		if s.Close(); !fault.Is(err, fault.Unreachable) || !strings.Contains(err.Error(), http.StatusText(status)) {
			t.Errorf("status %d: %v", status, err)
		}
	}
}
