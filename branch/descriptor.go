package branch

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// ID is the id of a branch: the hash of its Descriptor. A branch can change its name but
// not its ID.
type ID = objectstore.Hash

// Descriptor is the object whose hash is the branch id. The salt, 32 random bytes,
// distinguishes branches of one creator. For main, the creator is the ledger's owner and
// the salt is that of the genesis.
type Descriptor struct {
	Version uint64              `cbor:"1,keyasint"` // 1
	Ledger  objectstore.Hash    `cbor:"2,keyasint"`
	Creator objectstore.Account `cbor:"3,keyasint"`
	Salt    objectstore.Hash    `cbor:"4,keyasint"`
}

// NewID returns the id of the branch that creator makes in ledger with salt. It fails if
// creator is not an account.
func NewID(ledger objectstore.Hash, creator objectstore.Account, salt objectstore.Hash) (ID, error) {
	data, err := Descriptor{Version: 1, Ledger: ledger, Creator: creator, Salt: salt}.Encode()
	if err != nil {
		return ID{}, err
	}
	return objectstore.Sum(objectstore.KindBranch, data), nil
}

// Encode returns the descriptor's canonical bytes, an object of KindBranch.
func (d Descriptor) Encode() ([]byte, error) {
	if err := d.check(); err != nil {
		return nil, err
	}
	return wire.Marshal(d)
}

// DecodeDescriptor reads a branch descriptor from foreign bytes.
func DecodeDescriptor(data []byte) (Descriptor, error) {
	var d Descriptor
	if err := wire.UnmarshalVersion1(data, &d, MaxDescriptor); err != nil {
		return Descriptor{}, fmt.Errorf("branch descriptor: %w", err)
	}
	return d, d.check()
}

func (d Descriptor) check() error {
	if d.Version != 1 {
		return fmt.Errorf("branch descriptor: version %d is not known, only 1", d.Version)
	}
	if _, _, err := sign.ParseAccount(string(d.Creator)); err != nil {
		return fmt.Errorf("branch descriptor: creator: %w", err)
	}
	return nil
}

// Name is the local name of a branch. Others know a branch by its ID until the directory
// registers its name.
type Name string

// Main is the name of the first branch, which every ledger has.
const Main Name = "main"

// MergeRequests is the name of the registered branch that records merge requests. It is never merged.
const MergeRequests = "merge-requests"

// ParseName checks a name: 1 to MaxName characters of A-Z a-z 0-9 . _ / -. Each part between
// slashes begins with a letter or digit, has no "..", and does not end in "." or ".lock".
// So a name is also a valid path and git branch name, and cannot be confused with
// revision syntax (~ ^ @ # : ..).
func ParseName(s string) (Name, error) {
	bad := func(why string) (Name, error) {
		return "", fault.New(fault.InvalidRefName, "choose a name like eu, eu/berlin or prices-2027",
			"%q is not a valid branch name: %s", s, why)
	}
	if s == "" {
		return bad("it is empty")
	}
	if len(s) > MaxName {
		return bad("it has more than 100 characters")
	}
	if s == "HEAD" || Name(s) != Main && strings.EqualFold(s, string(Main)) {
		return bad("it would be taken for HEAD or main")
	}
	for _, c := range []byte(s) {
		if !(c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || strings.IndexByte("._/-", c) >= 0) {
			return bad("only A-Z, a-z, 0-9 and . _ / - are allowed")
		}
	}
	for part := range strings.SplitSeq(s, "/") {
		switch {
		case part == "":
			return bad("a slash needs a name on both sides")
		case part[0] == '.' || part[0] == '-' || part[0] == '_':
			return bad("each part between slashes must begin with a letter or digit")
		case strings.Contains(part, ".."):
			return bad(`".." means a range of revisions`)
		case strings.HasSuffix(part, "."), strings.HasSuffix(part, ".lock"):
			return bad(`a part between slashes must not end in "." or ".lock"`)
		}
	}
	return Name(s), nil
}
