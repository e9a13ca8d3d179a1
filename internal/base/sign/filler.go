package sign

import "bytes"

// fillerPrefix begins a filler: a public key whose private key nobody knows, because nobody can find one with so many chosen bytes. An account
// may never return to an earlier descriptor, so a new filler makes the descriptor a new one.
const fillerPrefix = "aergo: not a device "

// IsFiller reports whether a key is one that NewFiller has made.
func IsFiller(key []byte) bool { return bytes.HasPrefix(key, []byte(fillerPrefix)) }

// NewFiller returns a filler. draw returns other bytes for each attempt.
func NewFiller(draw func(attempt int) [32]byte) []byte {
	for attempt := 0; ; attempt++ { // half of all numbers are points of the curve
		key := draw(attempt)
		copy(key[:], fillerPrefix)
		if _, err := KeyDescriptor(key[:]); err == nil {
			return key[:]
		}
	}
}
