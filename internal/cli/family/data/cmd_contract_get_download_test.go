package data

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Whoever is on the way can change what comes by http. So an address with https must not lead there.
func TestContractGetKeepsHTTPS(t *testing.T) {
	plain := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the command asked by http") }))
	defer plain.Close()
	safe := httptest.NewTLSServer(http.RedirectHandler(plain.URL+"/bank.sql", http.StatusFound))
	defer safe.Close()
	u, err := url.Parse(safe.URL + "/bank.sql")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := download(t.Context(), safe.Client().Transport, u); !fault.Is(err, "AG0220") || !strings.Contains(err.Error(), "without https") {
		t.Error(err)
	}
}
