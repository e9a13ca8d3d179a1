package hook

import (
	"bytes"
	"context"
	"crypto"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// post sends one message to a URL. Any answer but 2xx is an error, also a redirection.
func (s *Runner) post(ctx context.Context, h Hook, m Message) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, h.URL, bytes.NewReader(m.Text))
	if err != nil {
		return err
	}
	at := strconv.FormatInt(time.Now().Unix(), 10)
	signature, err := sign(s.Key, h.ID, m.ID, at, m.Text)
	if err != nil {
		return err
	}
	r.Header = http.Header{
		"Content-Type": {"application/json"}, "User-Agent": {"aergo-git"},
		"Webhook-Id": {m.ID}, "Webhook-Timestamp": {at}, "Webhook-Signature": {signature},
	}
	client := http.Client{Transport: s.Transport, Timeout: postTimeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	if s.Strangers {
		client.Transport = publicOnly
	}
	answer, err := client.Do(r)
	if err != nil {
		if u := (*url.Error)(nil); errors.As(err, &u) {
			err = u.Err // without the URL, which may have a password
		}
		return err
	}
	_, _ = io.CopyN(io.Discard, answer.Body, 64<<10) // so that the connection can be used again
	_ = answer.Body.Close()
	if answer.StatusCode/100 != 2 {
		return fmt.Errorf("the receiver answered %s", answer.Status)
	}
	return nil
}

// PublicKey formats a key for receivers of webhooks.
func PublicKey(key []byte) string { return "whpk_" + base64.StdEncoding.EncodeToString(key) }

// sign returns the asymmetric signature of Standard Webhooks. It names the receiver, so that nobody can pass the
// message on to another one.
//
// The same key also signs for ledgers. That is safe: these 32 bytes cannot be a valid signed message of a ledger.
func sign(key crypto.Signer, endpoint, id, at string, message []byte) (string, error) {
	hash := sha256.Sum256(append([]byte(endpoint+"."+id+"."+at+"."), message...))
	signature, err := key.Sign(nil, hash[:], crypto.Hash(0))
	if err != nil {
		return "", fmt.Errorf("signing a message: %w", err)
	}
	return "v2a," + base64.StdEncoding.EncodeToString(signature), nil
}
