package token

import (
	"errors"
	"net/http"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/hook/stdwebhook"
)

// SignedBy restricts a token to messages that a sender has signed. key and endpoint are those of [stdwebhook.NewVerifier]. If both
// are empty, the restriction is removed.
func SignedBy(store Store, name, key, endpoint string) (Token, error) {
	if err := checkSender(key, endpoint); err != nil {
		return Token{}, err
	}
	return edit(store, name, func(t *Token) { t.Sender, t.Endpoint = key, endpoint })
}

// Signed fails unless the sender of a token has signed a message.
func (t Token) Signed(h http.Header, body []byte, now time.Time) error {
	v, err := stdwebhook.NewVerifier(t.Sender, t.Endpoint)
	if err == nil {
		err = v.Verify(h, body, now)
	}
	if err == nil {
		return nil
	}
	next := "The server may have another key for this sender. The person who runs the server can set the key: aergo token edit " + t.Name + " --sender KEY"
	if t.Endpoint != "" || errors.Is(err, stdwebhook.ErrNoEndpoint) {
		next = "The person who runs the server can set this sender's key and endpoint id: aergo token edit " + t.Name + " --sender KEY --endpoint ID"
	}
	return fault.New(fault.PermissionDenied, next, "%w", err)
}
