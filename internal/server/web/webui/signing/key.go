package signing

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// question asks the browser for a signature.
type question struct {
	ID      string `json:"id"` // a secret of the server and this browser
	Message []byte `json:"message"`
}

// browserKey is a crypto.Signer that lasts for one request.
type browserKey struct {
	ctx     context.Context
	public  ed25519.PublicKey
	out     *stream
	pending *sync.Map // see Server
}

var errNoSignature = fault.New(fault.ConfirmationNeeded, "Check your connection, and try again.", "the browser has not sent a valid signature in time")

func (k browserKey) Public() crypto.PublicKey { return k.public }

// Remote tells package repo to release its locks while this key signs.
func (browserKey) Remote() {}

func (k browserKey) Sign(_ io.Reader, message []byte, _ crypto.SignerOpts) ([]byte, error) {
	ctx, cancel := context.WithTimeout(k.ctx, signatureTimeout)
	defer cancel()
	id, answer := rand.Text(), make(chan []byte, 1)
	k.pending.Store(id, answer)
	defer k.pending.Delete(id)

	if !k.out.send(event{Sign: &question{id, message}}) {
		return nil, errNoSignature
	}
	select {
	case signature := <-answer:
		if ed25519.Verify(k.public, message, signature) {
			return signature, nil
		}
	case <-ctx.Done():
	}
	return nil, errNoSignature
}

// receiveSignature passes a signature to the change that waits for it.
func (s *Server) receiveSignature(w http.ResponseWriter, r *http.Request) {
	answer, ok := s.pending.LoadAndDelete(r.PathValue("id"))
	if !ok {
		http.Error(w, "no change waits for this signature", http.StatusNotFound)
		return
	}
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(signatureTimeout)) // not every writer has deadlines
	signature, err := io.ReadAll(http.MaxBytesReader(w, r.Body, ed25519.SignatureSize))
	if err != nil {
		signature = nil
		http.Error(w, "this is not a signature", http.StatusBadRequest)
	}
	answer.(chan []byte) <- signature
}
