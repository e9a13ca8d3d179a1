package compat_test

import (
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/proxytest"
)

// TestAPeerBeforeRelease13IsAskedToUpgrade has a proxy take away the header that such a client or server does not send.
func TestAPeerBeforeRelease13IsAskedToUpgrade(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.ok("init hub")
	server := s.daemon("-C hub serve")

	var oldSide atomic.Value
	front := proxytest.NewServer(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(must(url.Parse(server.url)))
			r.Out.Host = r.In.Host
			if oldSide.Load() == "client" {
				r.Out.Header.Del("Aergo-Lists")
			}
		},
		ModifyResponse: func(r *http.Response) error {
			if oldSide.Load() == "server" {
				r.Header.Del("Aergo-Lists")
			}
			return nil
		},
	})
	defer front.Close()
	s.ok("clone " + front.URL + "/hub copy")
	s.ok("-C copy switch -c work")

	for side, advice := range map[string]string{"client": "Upgrade aergo on this computer", "server": "Upgrade aergo on the server"} {
		oldSide.Store(side)
		for _, line := range []string{"clone " + front.URL + "/hub " + side, "-C copy fetch", "-C copy push origin work"} {
			status, out := s.run(line)
			if status != 6 || !strings.Contains(out, "AG0611") || !strings.Contains(out, advice) {
				t.Errorf("aergo %s with an old %s: status %d\n%s", line, side, status, out)
			}
		}
	}
	if branches := s.ok("-C hub branch"); strings.Contains(branches, "work") {
		t.Errorf("a refused push has arrived:\n%s", branches)
	}

	oldSide.Store("none")
	s.ok("-C copy push origin work")
	s.ok("-C hub branch", "work")
}
