// Package stdwebhook makes and verifies the signatures of Standard Webhooks (https://www.standardwebhooks.com).
//
//	v1   whsec_…               HMAC-SHA256 of ID.TIMESTAMP.BODY
//	v1a  whpk_…                Ed25519 of ID.TIMESTAMP.BODY
//	v2a  whpk_… and endpoint   Ed25519 of the SHA-256 of ENDPOINT.ID.TIMESTAMP.BODY
//
// The tests let the reference library for JavaScript judge this package.
package stdwebhook

import (
	"crypto"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// tolerance is how far the timestamp of a message may be from now, in both directions, as in the reference libraries.
const tolerance = 5 * time.Minute

// PublicKey formats a key for receivers.
func PublicKey(key []byte) string { return "whpk_" + base64.StdEncoding.EncodeToString(key) }

// Sign returns the headers of a message with a v2a signature. That names the endpoint, so a receiver cannot pass the message on
// to another one.
//
// The same key also signs for ledgers. That is safe: a hash of 32 bytes cannot be a valid signed message of a ledger.
func Sign(key crypto.Signer, endpoint, id string, at time.Time, body []byte) (http.Header, error) {
	h := http.Header{"Webhook-Id": {id}, "Webhook-Timestamp": {strconv.FormatInt(at.Unix(), 10)}}
	signature, err := key.Sign(nil, signedContent(endpoint, h, body), crypto.Hash(0))
	if err != nil {
		return nil, fmt.Errorf("signing a message: %w", err)
	}
	h.Set("Webhook-Signature", "v2a,"+base64.StdEncoding.EncodeToString(signature))
	return h, nil
}

// signedContent returns what a signature covers. Only v2a has an endpoint.
func signedContent(endpoint string, h http.Header, body []byte) []byte {
	prefix := h.Get("Webhook-Id") + "." + h.Get("Webhook-Timestamp") + "."
	if endpoint == "" {
		return append([]byte(prefix), body...)
	}
	hash := sha256.Sum256(append([]byte(endpoint+"."+prefix), body...))
	return hash[:]
}

// Verifier checks the messages of one sender. It accepts one version of signatures.
type Verifier struct {
	version, endpoint string
	key               []byte
}

// NewVerifier returns the verifier for a sender's key. endpoint is empty unless the sender signs with v2a.
func NewVerifier(key, endpoint string) (Verifier, error) {
	kind, digits, _ := strings.Cut(key, "_")
	raw, err := base64.StdEncoding.DecodeString(digits)
	secret, public := kind == "whsec" && len(raw) > 0, kind == "whpk" && len(raw) == ed25519.PublicKeySize
	switch {
	case endpoint != "" && kind != "whpk":
		return Verifier{}, errors.New("an endpoint id needs the sender's public key")
	case err != nil || !secret && !public:
		return Verifier{}, errors.New("this is not a key of Standard Webhooks")
	case strings.Contains(endpoint, "."):
		return Verifier{}, errors.New("an endpoint id cannot contain a dot")
	case secret:
		return Verifier{"v1", "", raw}, nil
	case endpoint == "":
		return Verifier{"v1a", "", raw}, nil
	}
	return Verifier{"v2a", endpoint, raw}, nil
}

// ErrNoEndpoint says that a message has a v2a signature, and the Verifier no endpoint.
var ErrNoEndpoint = errors.New("the message has a v2a signature, which cannot be verified without the endpoint id")

// maxSignatures bounds the work for one message. A sender needs several only while it changes its key.
const maxSignatures = 32

// Verify fails unless the sender has signed a message recently.
func (v Verifier) Verify(h http.Header, body []byte, now time.Time) error {
	at, err := strconv.ParseInt(h.Get("Webhook-Timestamp"), 10, 64)
	signatures := strings.Fields(h.Get("Webhook-Signature"))
	switch {
	case err != nil || now.Sub(time.Unix(at, 0)).Abs() > tolerance:
		return errors.New("the message has no time in Webhook-Timestamp, or one more than 5 minutes away")
	case h.Get("Webhook-Id") == "": // a replay could not be recognized
		return errors.New("the message has no Webhook-Id")
	case len(signatures) > maxSignatures:
		return fmt.Errorf("the message has more than %d signatures", maxSignatures)
	}
	content := signedContent(v.endpoint, h, body)
	refusal := errors.New("the message has no signature of its sender in Webhook-Signature")
	for _, signature := range signatures {
		version, digits, _ := strings.Cut(signature, ",")
		if raw, err := base64.StdEncoding.DecodeString(digits); err == nil && version == v.version && v.matches(content, raw) {
			return nil
		}
		if version == "v2a" && v.version == "v1a" {
			refusal = ErrNoEndpoint
		}
	}
	return refusal
}

func (v Verifier) matches(content, signature []byte) bool {
	if v.version != "v1" {
		return ed25519.Verify(v.key, content, signature)
	}
	sum := hmac.New(sha256.New, v.key)
	sum.Write(content)
	return hmac.Equal(sum.Sum(nil), signature)
}
