// Package proxytest puts a reverse proxy between a client and a server, so that a test can watch or change what they send.
package proxytest

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
)

// NewServer starts a server for a proxy. The caller closes it.
//
// The server reads each request to its end before it forwards it. Otherwise net/http closes the request's body when the response begins.
// If the proxy has not made its last read by then, which happens on a busy machine, it cuts the response off.
func NewServer(proxy *httputil.ReverseProxy) *httptest.Server {
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}

		buffered := r.Clone(r.Context())
		buffered.Body = io.NopCloser(bytes.NewReader(body))
		proxy.ServeHTTP(w, buffered)
	}))
}
