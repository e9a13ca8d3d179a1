package hook

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/aergo-git/aergo-git/internal/server/hook/hookchain"
	"github.com/aergo-git/aergo-git/internal/server/hook/stdwebhook"
)

// post sends one message to a URL. Any answer but 2xx is an error, also a redirection.
func (s *Runner) post(ctx context.Context, h Hook, m Message) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, h.URL, bytes.NewReader(m.Text))
	if err != nil {
		return err
	}
	if r.Header, err = stdwebhook.Sign(s.Key, h.ID, m.ID, time.Now(), m.Text); err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("User-Agent", "aergo-git")
	if chain := m.Chain.String(); chain != "" {
		r.Header.Set(hookchain.Header, chain)
	}
	client := http.Client{Transport: s.Transport, Timeout: postTimeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	if s.Strangers && !slices.Contains(s.PrivateReceivers, r.URL.Host) {
		client.Transport = publicOnly
	}
	answer, err := client.Do(r)
	if err != nil {
		if u := (*url.Error)(nil); errors.As(err, &u) {
			err = u.Err // without the URL, which may have a password
		}
		if errors.Is(err, errPrivate) {
			return fmt.Errorf("%w; the operator of the host can allow it: aergo serve --private-webhooks %s", err, r.URL.Host)
		}
		return err
	}
	_, _ = io.CopyN(io.Discard, answer.Body, 64<<10) // so that the connection can be used again
	_ = answer.Body.Close()
	if answer.StatusCode/100 != 2 {
		return &rejection{answer.Status, Hold{Set: h.Set, Gone: answer.StatusCode == http.StatusGone, Until: time.Now().UTC().Add(pauseAfter(answer))}}
	}
	return nil
}

// rejection is a response of a receiver other than 2xx.
type rejection struct {
	status string
	hold   Hold
}

func (r *rejection) Error() string { return "the receiver answered " + r.status }

// Hold is a receiver's request to get no messages. It outlasts a restart, and ends when the user sets the hook again.
type Hold struct {
	Set   time.Time `json:"set"` // Hook.Set at the time of the request
	Until time.Time `json:"until"`
	Gone  bool      `json:"gone,omitempty"` // the status was 410, so Until does not end the hold
}

func (h Hold) active() bool { return h.Gone || time.Now().Before(h.Until) }

func (h Hold) outlasts(other Hold) bool { return h.Gone || !other.Gone && h.Until.After(other.Until) }

// pauseAfter returns for how long a response asks for no messages.
func pauseAfter(answer *http.Response) time.Duration {
	after := answer.Header.Get("Retry-After")
	if seconds, err := strconv.ParseUint(after, 10, 32); err == nil || errors.Is(err, strconv.ErrRange) {
		return min(time.Duration(seconds)*time.Second, maxHold)
	}
	if at, err := http.ParseTime(after); err == nil {
		return min(time.Until(at), maxHold)
	}
	switch answer.StatusCode {
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusGatewayTimeout:
		return minBackoff
	}
	return 0
}
