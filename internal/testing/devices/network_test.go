package devices

import (
	"context"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/proxytest"
)

// A network is the proxy between one device and the office.
type network struct {
	*httptest.Server
	office          *http.Transport
	stripsCondition bool // as a validator or a relay ignores it

	isOffline     atomic.Bool
	losesResponse atomic.Bool   // to the next push
	pushed        chan struct{} // tells a waiting receiver that the office has run a push, of which the device does not know yet
}

func newNetwork(t *testing.T, socket string, stripsCondition bool) *network {
	dial := func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", socket) }
	n := &network{office: &http.Transport{DialContext: dial}, stripsCondition: stripsCondition, pushed: make(chan struct{})}
	n.Server = proxytest.NewServer(&httputil.ReverseProxy{
		Rewrite:       n.rewrite,
		Transport:     n,
		FlushInterval: -1,
		ErrorLog:      log.New(io.Discard, "", 0),
		ErrorHandler:  func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
	})
	t.Cleanup(n.Close)
	return n
}

func (n *network) rewrite(r *httputil.ProxyRequest) {
	r.Out.URL.Scheme, r.Out.URL.Host = "http", r.In.Host
	if n.stripsCondition {
		r.Out.Header.Del("Aergo-Condition")
	}
}

func (n *network) RoundTrip(r *http.Request) (*http.Response, error) {
	if n.isOffline.Load() {
		return nil, errors.New("the device is offline")
	}
	response, err := n.office.RoundTrip(r)
	if err != nil || !strings.HasSuffix(r.URL.Path, "/v1/push") {
		return response, err
	}

	select {
	case n.pushed <- struct{}{}:
	default:
	}
	if n.losesResponse.Swap(false) {
		return nil, errors.Join(errors.New("the response is lost"), response.Write(io.Discard))
	}
	return response, nil
}

// disconnect also cuts the transfers that are under way.
func (n *network) disconnect() {
	n.isOffline.Store(true)
	n.CloseClientConnections()
}
