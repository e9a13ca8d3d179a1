package proxytest_test

import (
	"io"
	"net/http"
	"net/http/httputil"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/proxytest"
)

// lateEcho responds with the request's body, which it reads only after the client has got the header of the response.
type lateEcho struct {
	hasHeader chan struct{}
}

func (e lateEcho) RoundTrip(r *http.Request) (*http.Response, error) {
	body, writer := io.Pipe()
	go func() {
		<-e.hasHeader
		_, err := io.Copy(writer, r.Body)
		writer.CloseWithError(err)
	}()
	return &http.Response{StatusCode: http.StatusOK, Body: body, ContentLength: -1}, nil
}

func TestARequestCanBeReadAfterItsResponseHasBegun(t *testing.T) {
	echo := lateEcho{hasHeader: make(chan struct{})}
	server := proxytest.NewServer(&httputil.ReverseProxy{Rewrite: func(*httputil.ProxyRequest) {}, Transport: echo})
	defer server.Close()

	response, err := http.Post(server.URL, "text/plain", strings.NewReader("hello"))
	close(echo.hasHeader)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()

	body, err := io.ReadAll(response.Body)
	if err != nil || string(body) != "hello" {
		t.Fatalf("the response is %q, with the error %v", body, err)
	}
}
