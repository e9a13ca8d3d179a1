package sync

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// failingLedger fails while it takes blocks.
type failingLedger struct {
	open
	fail func() error
}

func (l failingLedger) Take([]byte) (Take, error) {
	return func(context.Context, *Reader) ([]Verdict, error) { return nil, l.fail() }, nil
}

func TestADisconnectedClientIsNoFailureOfTheServer(t *testing.T) {
	for _, disconnects := range []bool{false, true} {
		ctx, disconnect := context.WithCancel(t.Context())
		cause := errors.New("broken pipe")
		ledger := failingLedger{fail: func() error {
			if disconnects {
				disconnect()
			}
			return cause
		}}

		var reported error
		handler := Handler(Options{
			Find:   func(string, []byte) (Repository, bool) { return ledger, true },
			Failed: func(_ string, err error) { reported = err },
		})
		response := httptest.NewRecorder()
		push := httptest.NewRequestWithContext(ctx, http.MethodPost, "/shop/v1/blocks", strings.NewReader(""))
		push.Header.Set(listsHeader, packedLists)
		handler.ServeHTTP(response, push)
		disconnect()

		if !errors.Is(reported, cause) || errors.Is(reported, context.Canceled) != disconnects {
			t.Errorf("disconnected %t: the server reports %v", disconnects, reported)
		}
		if blamesServer := response.Code == http.StatusInternalServerError; blamesServer == disconnects {
			t.Errorf("disconnected %t: the status is %d", disconnects, response.Code)
		}
	}
}
