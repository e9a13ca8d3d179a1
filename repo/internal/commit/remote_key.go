package commit

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"errors"
	"io"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// IsRemote reports whether a key has the method Remote. Such a key is on another machine, for example in a browser, and may never answer.
func IsRemote(key crypto.Signer) bool {
	_, remote := key.(interface{ Remote() })
	return remote
}

// SignUnlocked runs write, which needs one signature of key while it holds a lock. If the key is remote, that signature fails at first, so
// write gives up and unlocks. Then the key signs, and write runs again. So write must ask for the same signature while the ledger stays the
// same: its caller reads the clock.
func SignUnlocked(key crypto.Signer, write func(crypto.Signer) error) error {
	if !IsRemote(key) {
		return write(key)
	}
	ahead := &presigned{remote: key}
	for attempt := 1; ; attempt++ {
		if err := write(ahead); !errors.Is(err, errUnsigned) {
			return err
		}
		if attempt == maxSignAttempts {
			return fault.New(fault.BranchChanged, "Try again.", "the change was not stored, because the ledger changed each time while it was being signed")
		}
		if err := ahead.fetch(); err != nil {
			return err
		}
	}
}

var errUnsigned = errors.New("the remote key has not signed this yet")

// presigned stands in for a remote key, and never waits.
type presigned struct {
	remote crypto.Signer

	mu                sync.Mutex // guards the following fields; a group commit signs on its own goroutine
	wanted            []byte     // the last message that Sign has refused
	signed, signature []byte
}

func (k *presigned) Public() crypto.PublicKey { return k.remote.Public() }

func (k *presigned) Sign(_ io.Reader, message []byte, _ crypto.SignerOpts) ([]byte, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if bytes.Equal(message, k.signed) {
		return k.signature, nil
	}
	k.wanted = bytes.Clone(message)
	return nil, errUnsigned
}

// fetch has the remote key sign the wanted message. There is none if the write has shared the block of another one.
func (k *presigned) fetch() error {
	k.mu.Lock()
	message := k.wanted
	k.mu.Unlock()
	if message == nil {
		return nil
	}
	signature, err := k.remote.Sign(rand.Reader, message, crypto.Hash(0))
	if err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.signed, k.signature = message, signature
	return nil
}
