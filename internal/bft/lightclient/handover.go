package lightclient

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// FollowingEngine is the first engine whose links accept a [Handover].
const FollowingEngine = 3

// Handover proves who validates the blocks after a final block. The validators sign nothing extra for it: the block, its parent and
// the version of the directory that it names determine their successors. Its errors belong to [FollowingEngine].
type Handover struct {
	_         struct{} `cbor:",toarray"`
	Head      Head     // with one header
	Parent    []byte   // the header of the block's first parent
	Directory []byte   // a dd.BlockExcerpt of the directory block that the block names
}

// arrayOfThree is the first byte of an encoded Handover. A Head has five elements.
const arrayOfThree = 0x83

// IsHandover tells an encoded [Handover] from an encoded [Head].
func IsHandover(data []byte) bool { return len(data) > 0 && data[0] == arrayOfThree }

var (
	errNoSuccessors = errors.New("it names no validators as successors")
	errNoChange     = errors.New("the link trusts these validators already")
)

// DecodeHandover reads a [Handover] and its block. It verifies nothing.
func DecodeHandover(data []byte) (Handover, header.Block, error) {
	var h Handover
	if wire.UnmarshalLimit(data, &h, maxBytes) != nil || len(h.Head.Headers) != 1 {
		return h, header.Block{}, errMalformed
	}
	b, err := header.DecodeBlock(h.Head.Headers[0])
	if err != nil {
		return h, b, errMalformed
	}
	return h, b, nil
}

// Follow verifies an encoded [Handover]. It returns the proven block, and the terms for the blocks after it. The caller must refuse a
// block that is older than the last handover.
func (t Terms) Follow(data []byte) (header.Block, Terms, error) {
	h, b, err := DecodeHandover(data)
	if err != nil {
		return header.Block{}, t, err
	}
	if t.Quorum == 0 {
		return header.Block{}, t, errors.New("the link trusts a single producer, who cannot hand over")
	}
	if _, err := t.check(h.Head); err != nil {
		return header.Block{}, t, err
	}

	parent, err := header.DecodeBlock(h.Parent)
	if err != nil || len(b.Parents) == 0 || parent.ID != b.Parents[0] {
		return header.Block{}, t, errors.New("it lacks the parent of its block")
	}
	directory, err := dd.OpenBlockExcerpt(h.Directory, b.Directory)
	if err != nil {
		return header.Block{}, t, errors.New("it lacks the directory of its block")
	}
	next, err := t.after(b, parent, directory)
	if err != nil {
		return header.Block{}, t, errNoSuccessors
	}
	if directory.CheckUsed() != nil {
		return header.Block{}, t, errMalformed
	}

	hasSameSigners := slices.Equal(next.Signers, slices.Sorted(slices.Values(t.Signers)))
	if hasSameSigners && next.Quorum == t.Quorum && next.Epoch == t.Epoch {
		return header.Block{}, t, errNoChange
	}
	return b, next, nil
}

// after returns the terms that trust the validators of the block after b. It leaves out the standbys, because in an open election
// anybody with the minimum stake is one.
func (t Terms) after(b, parent header.Block, directory *dd.Excerpt) (Terms, error) {
	state := directory.State()
	named, _, err := quorum.FromDirectory(state, t.Branch)
	if err != nil {
		return t, err
	}
	isAppointed := named.Since() > 0 && named.Since() <= state.Block().Number && len(named.Appointed()) <= maxSeals
	if !isAppointed || !b.Together(t.Branch) {
		return t, errNoSuccessors
	}
	readParent := func(object.Hash) (header.Block, error) { return parent, nil }
	set, _, err := quorum.After(readParent, t.Branch, b, b.Directory, directory.At, func() int64 { return b.Time })
	if err != nil {
		return t, err
	}

	t.Signers, t.Quorum, t.Epoch = nil, int64(set.Quorum()), int64(set.Since())
	for _, member := range set.Members {
		signer, err := SignerOf(state, member)
		if err != nil {
			return t, err
		}
		t.Signers = append(t.Signers, signer)
	}
	slices.Sort(t.Signers)
	return t, nil
}

// ProveHandover returns the encoded [Handover] for a final block. head has the block's ballots, and gets its header.
func ProveHandover(d *dd.Directory, b, parent header.Block, head Head) ([]byte, error) {
	directory, err := d.BlockExcerpt(b.Directory)
	if err != nil {
		return nil, err
	}
	if _, err := (Terms{Branch: b.Branch}).after(b, parent, directory); err != nil { // the excerpt records what this reads
		return nil, err
	}
	data, err := b.Encode()
	if err != nil {
		return nil, err
	}
	head.Headers = [][]byte{data}
	h := Handover{Head: head}
	if h.Parent, err = parent.Encode(); err != nil {
		return nil, err
	}
	if h.Directory, err = directory.Encode(); err != nil {
		return nil, err
	}
	return wire.Marshal(h)
}

// SignerOf returns the account that the present keys of an account would make.
func SignerOf(state dd.State, a object.Account) (string, error) {
	data, err := state.Described(a)
	if data == nil || err != nil {
		return string(a), err
	}
	d, err := sign.ParseDescriptor(data)
	return sign.AccountOf(d), err
}

// Arguments returns the arguments of aergo_link.head for a block and its encoded [Head] or [Handover].
func Arguments(b header.Block, proof []byte) map[string]any {
	return map[string]any{"ledger": b.Ledger.String(), "number": int64(b.Number), "block": b.ID[:], "state": b.State[:], "time": b.Time, "proof": proof}
}
