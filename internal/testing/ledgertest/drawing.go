package ledgertest

import (
	"crypto"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/sign"
)

// Block is one block of a drawing.
type Block struct {
	Name    string
	Parents []string // first parent first
}

// Draw reads a drawing and returns its blocks, parents before children. Otherwise the blocks have
// the order in which the drawing names them. Draw refuses a cycle and a third parent.
func Draw(drawing string) ([]Block, error) {
	var order []string
	parents := map[string][]string{}
	for line := range strings.Lines(drawing) {
		if strings.TrimSpace(line) == "" {
			continue
		}
		last := ""
		for name := range strings.SplitSeq(line, "->") {
			name = strings.TrimSpace(name)
			if name == "" || len(strings.Fields(name)) != 1 {
				return nil, fmt.Errorf("drawing: %q is no name, in the line %q", name, strings.TrimSpace(line))
			}
			if _, ok := parents[name]; !ok {
				order, parents[name] = append(order, name), nil
			}
			if last != "" {
				parents[name] = append(parents[name], last)
			}
			if len(parents[name]) > 2 {
				return nil, fmt.Errorf("drawing: %s has three parents", name)
			}
			last = name
		}
	}
	var blocks []Block
	done := map[string]bool{}
	for len(blocks) < len(order) {
		before := len(blocks)
		for _, name := range order {
			ready := !done[name]
			for _, p := range parents[name] {
				ready = ready && done[p]
			}
			if ready {
				done[name] = true
				blocks = append(blocks, Block{Name: name, Parents: parents[name]})
			}
		}
		if len(blocks) == before {
			return nil, fmt.Errorf("drawing: its arrows go in a circle")
		}
	}
	return blocks, nil
}

// Random draws n blocks named 0 to n-1 with one genesis. Most parents are among the last few
// blocks, so there are merges and criss-cross merges.
func Random(rng *rand.Rand, n int) []Block {
	blocks := make([]Block, n)
	pick := func(i int) int { return max(0, i-1-rng.IntN(1+rng.IntN(6))) }
	for i := range blocks {
		blocks[i].Name = fmt.Sprint(i)
		if i == 0 {
			continue
		}
		first := pick(i)
		blocks[i].Parents = []string{fmt.Sprint(first)}
		if second := pick(i); second != first && rng.IntN(3) == 0 {
			blocks[i].Parents = append(blocks[i].Parents, fmt.Sprint(second))
		}
	}
	return blocks
}

// Key returns the key of a person. It is the same in every run and known to everybody, so use it
// only in tests.
func Key(person string) ed25519.PrivateKey {
	seed := sha256.Sum256([]byte("aergo-git test key of " + person))
	return ed25519.NewKeyFromSeed(seed[:])
}

// Device is a hardware key in software. It signs as OpenSSH's PROTOCOL.u2f describes, with flags
// and counter after the signature. It implements crypto.Signer; only one goroutine may use it.
type Device struct {
	Key     sign.HardwareKey
	Flags   byte   // 1 touch, 4 PIN
	Counter uint32 // signatures so far
	private ed25519.PrivateKey
}

// NewDevice returns the device of a person. Its point is that of Key(person).
func NewDevice(person string, verified bool) *Device {
	d := &Device{Flags: 1, private: Key(person)}
	d.Key = sign.HardwareKey{Point: d.private.Public().(ed25519.PublicKey), Application: "ssh:", Verified: verified}
	if verified {
		d.Flags |= 4
	}
	return d
}

// Public implements crypto.Signer.
func (d *Device) Public() crypto.PublicKey { return d.Key }

// Sign implements crypto.Signer.
func (d *Device) Sign(_ io.Reader, message []byte, _ crypto.SignerOpts) ([]byte, error) {
	d.Counter++
	application, hash := sha256.Sum256([]byte(d.Key.Application)), sha256.Sum256(message)
	tail := binary.BigEndian.AppendUint32([]byte{d.Flags}, d.Counter)
	return append(ed25519.Sign(d.private, slices.Concat(application[:], tail, hash[:])), tail...), nil
}
