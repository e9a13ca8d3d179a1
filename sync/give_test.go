package sync

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// A push of the directory alone, such as a revocation, gets no verdict. The client must still learn that the server did not store it.
func TestGiveWithoutBranches(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		w.Header().Set(listsHeader, packedLists)
		_ = refuse(w, fault.New("AG0801", "", "the disk is full"))
	}))
	defer server.Close()
	c := &Client{Address: Address{URL: server.URL + "/shop"}}
	defer c.Close()
	if _, err := c.Give(t.Context(), Readable{}, Request{}); !fault.Is(err, "AG0801") {
		t.Errorf("the push ends with %v", err)
	}
}
