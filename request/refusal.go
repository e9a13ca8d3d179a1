package request

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Refusal says why a producer did not admit a request. The ledger does not record it, so it travels back to
// the signer with the request. The producer signs it, so that no other copy can refuse a request permanently.
type Refusal struct {
	Code string `cbor:"1,keyasint"`
	Text string `cbor:"2,keyasint"`
	Next string `cbor:"3,keyasint,omitempty"`
	Seal []byte `cbor:"4,keyasint,omitempty"`
	// By has signed a rejection, if that is not the producer. See MayReject.
	By objectstore.Account `cbor:"5,keyasint,omitempty"`
}

// ParseRefusal reads a refusal from foreign bytes. The caller verifies it.
func ParseRefusal(data []byte) (*Refusal, error) {
	f := new(Refusal)
	if err := wire.Unmarshal(data, f); err != nil {
		return nil, err
	}
	return f, f.check()
}

// Bytes returns the form that ParseRefusal reads.
func (f *Refusal) Bytes() ([]byte, error) { return wire.Marshal(f) }

// SignedID returns the hash that the producer signs. request is the result of Request.RefusalID.
func (f *Refusal) SignedID(request objectstore.Hash) (id objectstore.Hash, err error) {
	data, err := wire.Marshal([]string{request.String(), f.Code, f.Text, f.Next})
	return sha256.Sum256(data), err
}

// Verify checks that the present producer has signed the refusal of a request, or somebody who may reject it.
func (f *Refusal) Verify(state dd.State, r Request) error {
	producer, err := r.Producer(state)
	if f.By != "" && f.IsRejection() {
		producer, err = f.By, MayReject(state, r, f.By)
	}
	if err != nil {
		return err
	}
	id, err := f.SignedID(r.RefusalID())
	if err != nil {
		return err
	}
	if err := state.CheckRefusal(producer, f.Seal, id); err != nil {
		return fmt.Errorf("the refusal of request %s is not signed by its producer: %w", r.ID().Short(), err)
	}
	return nil
}

// Producer returns the account that can run a request: the producer of its branch, or of the directory. It is empty if
// the directory does not know the branch, and for a change of a directory that validators make. No validator can sign a
// refusal of that, or a faulty one could veto its own removal. Instead, Look finds the reason in every replica.
func (r Request) Producer(state dd.State) (objectstore.Account, error) {
	if r.Kind == Change {
		return state.Producer(), nil
	}
	_, on, _, err := r.sender()
	if err != nil {
		return "", err
	}
	known, _, err := state.Branch(on)
	return known.Producer, err
}

// maxReason is the largest size of each text of a refusal.
const maxReason = 4 << 10

func (f *Refusal) check() error {
	if f == nil {
		return nil
	}
	for _, text := range []string{f.Text, f.Next} {
		if len(text) > maxReason || strings.ContainsFunc(text, func(r rune) bool { return !unicode15.IsPrint(r) && r != '\n' }) {
			return errors.New("the text of its refusal is not valid")
		}
	}
	if len(f.Code) != 6 || f.Code[:2] != "AG" || strings.Trim(f.Code[2:], "0123456789") != "" {
		return errors.New("its refusal has no code")
	}
	return nil
}

// Fault returns the refusal as an error.
func (f *Refusal) Fault() error { return fault.New(f.Code, f.Next, "%s", f.Text) }

// RefusalOf returns the refusal for an error, or nil if the request may still run: the error has no code
// (a problem of this machine), the branch or the source of a merge has not arrived yet, this program is too old, or the
// ledger has to be upgraded first.
func RefusalOf(err error) *Refusal {
	why := fault.Of(err)
	if why == nil || why.ID == fault.NoSuchBranch || why.ID == fault.NewerFormat || why.ID == fault.NeedsEngine2 {
		return nil
	}
	plain := func(s string) string {
		s = strings.Map(func(r rune) rune {
			if !unicode15.IsPrint(r) && r != '\n' {
				return -1
			}
			return r
		}, s)
		return strings.ToValidUTF8(s[:min(len(s), maxReason)], "")
	}
	return &Refusal{Code: why.ID, Text: plain(why.What), Next: plain(why.Next)}
}

// Refuse notes on a stored request why its producer did not admit it. The request stays until it expires or
// somebody drops it, and cannot run any more.
func Refuse(l *ledger.Ledger, b objectstore.Batch, id objectstore.Hash, why *Refusal) error {
	name := refRequest + id.String()
	old, err := l.Store().Ref(name)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	r, err := Parse(old)
	if err != nil {
		return err
	}
	r.Refused = why
	return cmp.Or(b.SetRef(name, old, nil), putRefused(b, r))
}

// putRefused stores a request with its refusal.
func putRefused(b objectstore.Batch, r Request) error {
	id := r.ID()
	data, err := r.Bytes()
	if err != nil {
		return err
	}
	if len(data) > objectstore.MaxRefValue { // there is no room for the reason
		return nil
	}
	by, on, _, _ := r.sender() // empty if the request cannot be read
	from, err := wire.Marshal(sender{by, on})
	if r.Refused.IsRejection() {
		err = errors.Join(err, b.SetRef(refRejected+id.String(), nil, []byte(by)))
	}
	return errors.Join(err, b.SetRef(refRefused+id.String(), nil, data), b.SetRef(refSender+id.String(), nil, from))
}

// sender has the account and the branch of a request, see Request.sender.
type sender struct {
	By objectstore.Account `cbor:"1,keyasint"`
	On objectstore.Hash    `cbor:"2,keyasint,omitzero"`
}

// Has tells whether a request is stored, and whether its producer has refused it. It does not parse the request.
func Has(l *ledger.Ledger, id objectstore.Hash) (kept, refused bool, err error) {
	for _, place := range []string{refRequest, refSender} {
		_, err := l.Store().Ref(place + id.String())
		if err == nil {
			return true, place == refSender, nil
		} else if !errors.Is(err, objectstore.ErrNotFound) {
			return false, false, err
		}
	}
	return false, false, nil
}

// refusalOf returns why a producer refused a request that is stored here, or nil.
func refusalOf(l *ledger.Ledger, id objectstore.Hash) (why, err error) {
	data, err := l.Store().Ref(refRefused + id.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	r, err := Parse(data)
	if err != nil || r.Refused == nil {
		return nil, err
	}
	return r.Refused.Fault(), nil
}

// Refused returns the ids of the refused requests that an account has made, or that are for branches
// that it can read, because the account may have forwarded those.
func Refused(l *ledger.Ledger, account objectstore.Account, reads map[objectstore.Hash]bool) (list []objectstore.Hash, err error) {
	return list, l.Store().Refs(refSender, func(name string, data []byte) error {
		id, err := objectstore.ParseHash(name[len(refSender):])
		var from sender
		if err = errors.Join(err, wire.Unmarshal(data, &from)); err == nil && (from.By == account || reads[from.On]) {
			list = append(list, id)
		}
		return err
	})
}
