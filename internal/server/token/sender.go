package token

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// timestampTolerance is the tolerance for the timestamp of a signed message, in both directions. The libraries of Standard Webhooks use the
// same value.
const timestampTolerance = 5 * time.Minute

// SignedBy restricts a token to messages that a sender has signed. key is the sender's key: whsec_… or whpk_…, see
// https://www.standardwebhooks.com. An empty key removes the restriction.
func SignedBy(store Store, name, key string) (Token, error) {
	if _, _, err := senderKey(key); key != "" && err != nil {
		return Token{}, err
	}
	return edit(store, name, func(t *Token) { t.Sender = key })
}

// senderKey parses a key, and returns it with the version prefix of its signatures.
func senderKey(text string) (key []byte, version string, err error) {
	size := 0
	switch {
	case strings.HasPrefix(text, "whsec_"):
		version = "v1"
	case strings.HasPrefix(text, "whpk_"):
		version, size = "v1a", ed25519.PublicKeySize
	}
	_, digits, _ := strings.Cut(text, "_")
	key, err = base64.StdEncoding.DecodeString(digits)
	if version == "" || err != nil || len(key) == 0 || size > 0 && len(key) != size {
		return nil, "", fault.New(fault.InvalidArgument, "The settings of the service show its key. It begins with whsec_ or whpk_.", "this is not a key of Standard Webhooks")
	}
	return key, version, nil
}

// Signed fails unless the sender of a token has signed a message.
func (t Token) Signed(h http.Header, body []byte, now time.Time) error {
	no := func(why string) error {
		return fault.New(fault.PermissionDenied, "The server may have another key for this sender. The person who runs the server can set the key: aergo token edit "+t.Name+" --sender KEY", "%s", why)
	}
	key, version, err := senderKey(t.Sender)
	if err != nil {
		return err
	}
	at, err := strconv.ParseInt(h.Get("Webhook-Timestamp"), 10, 64)
	if err != nil || now.Sub(time.Unix(at, 0)).Abs() > timestampTolerance {
		return no("the message has no time in Webhook-Timestamp, or one more than 5 minutes away")
	}
	text := append([]byte(h.Get("Webhook-Id")+"."+h.Get("Webhook-Timestamp")+"."), body...)
	for signature := range strings.FieldsSeq(h.Get("Webhook-Signature")) {
		digits, ok := strings.CutPrefix(signature, version+",")
		given, err := base64.StdEncoding.DecodeString(digits)
		if !ok || err != nil {
			continue
		}
		if version == "v1a" {
			ok = ed25519.Verify(key, text, given)
		} else {
			sum := hmac.New(sha256.New, key)
			sum.Write(text)
			ok = hmac.Equal(sum.Sum(nil), given)
		}
		if ok {
			return nil
		}
	}
	return no("the message has no signature of its sender in Webhook-Signature")
}
