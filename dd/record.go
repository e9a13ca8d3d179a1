package dd

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Branch is the directory's record of a branch.
type Branch struct {
	ID       object.Hash    `cbor:"1,keyasint"`
	Name     string         `cbor:"2,keyasint"`
	Creator  object.Account `cbor:"3,keyasint"`
	Salt     object.Hash    `cbor:"4,keyasint"`
	Producer object.Account `cbor:"5,keyasint"` // the account that makes the branch's blocks
	Epoch    uint64         `cbor:"6,keyasint"` // number of earlier appointments of a producer
	// Policy is the kind of merges into the branch: automatic, consistent, or empty if
	// the user chooses each time.
	Policy     string      `cbor:"7,keyasint,omitempty"`
	First      object.Hash `cbor:"8,keyasint,omitzero"` // parent of the branch's first block
	Registered int64       `cbor:"9,keyasint"`          // ms since 1970
	// Protection is nil if the branch is not protected.
	Protection *Protection `cbor:"10,keyasint,omitempty"`
	// Anchor is the last anchor, or nil.
	Anchor *Anchor `cbor:"11,keyasint,omitempty"`
	// Price is nil if transactions are free.
	Price *Price `cbor:"12,keyasint,omitempty"`
}

// Fixed reports whether the branch can never be moved to start at another block. This
// holds for main and for protected branches.
func (b Branch) Fixed() bool { return b.Name == mainBranch || b.Protection != nil }

// Tag is an immutable name of a block.
type Tag struct {
	Name    string         `cbor:"1,keyasint"`
	Block   object.Hash    `cbor:"2,keyasint"`
	Branch  object.Hash    `cbor:"3,keyasint"`
	Tagger  object.Account `cbor:"4,keyasint"`
	Message string         `cbor:"5,keyasint,omitempty"`
	Time    int64          `cbor:"6,keyasint"` // ms since 1970
}

// Identity is a name for an account, with the descriptor that verifies its signatures.
type Identity struct {
	Name       string         `cbor:"1,keyasint"`
	Account    object.Account `cbor:"2,keyasint"`
	Descriptor []byte         `cbor:"3,keyasint"`
	Added      int64          `cbor:"4,keyasint"` // ms since 1970
}

// RoleRecord records that an account has a role on all branches that match a pattern.
type RoleRecord struct {
	Role    Role           `cbor:"1,keyasint"`
	Pattern string         `cbor:"2,keyasint"`
	Account object.Account `cbor:"3,keyasint"`
	By      object.Account `cbor:"4,keyasint"`
	Since   int64          `cbor:"5,keyasint"` // ms since 1970
}

// ledgerRecord has the facts of the ledger that a proof may need.
type ledgerRecord struct {
	Ledger      object.Hash    `cbor:"1,keyasint"`
	Owner       object.Account `cbor:"2,keyasint"`
	Producer    object.Account `cbor:"3,keyasint"`
	Threshold   uint64         `cbor:"4,keyasint"`
	StateFormat uint64         `cbor:"5,keyasint"`
	Created     int64          `cbor:"6,keyasint"`
	Public      bool           `cbor:"7,keyasint,omitempty"`
	Rotated     uint64         `cbor:"8,keyasint,omitempty"` // changes of keys so far
	Revoked     uint64         `cbor:"9,keyasint,omitempty"` // revocations so far
	// Term and Taken are the present Term. Appointed is the number of the directory block
	// that began it.
	Term      uint64 `cbor:"10,keyasint,omitempty"`
	Appointed uint64 `cbor:"11,keyasint,omitempty"`
	Taken     uint64 `cbor:"12,keyasint,omitempty"`
	// Coin and CoinOwner name the contract in which fees are paid.
	Coin      string         `cbor:"13,keyasint,omitempty"`
	CoinOwner object.Account `cbor:"14,keyasint,omitempty"`
	// Invariant: exactly one of Producer and Validators is empty.
	Validators []object.Account `cbor:"15,keyasint,omitempty"`
}

// record is an entry of the state map before it is encoded. A nil value deletes the key.
type record struct {
	key   []any
	value any
}

// The keys of the state map, as tuples for wire.AppendKey. Each begins with the kind of
// record, so that each kind is one range.
func keyLedger() []any                           { return []any{"ledger"} }
func keyEngine() []any                           { return []any{"engine"} }
func keyIdentity(name string) []any              { return []any{"identity", name} }
func keyAccount(a object.Account) []any          { return []any{"account", string(a)} }
func keyBranch(id object.Hash) []any             { return []any{"branch", id[:]} }
func keyName(name string) []any                  { return []any{"name", name} }
func keyTag(name string) []any                   { return []any{"tag", name} }
func keyBlock(id object.Hash) []any              { return []any{"block", id[:]} }
func keySeen(a object.Account, s [32]byte) []any { return []any{"seen", string(a), s[:]} }
func keyRole(r Role, pattern string, a object.Account) []any {
	return []any{"role", string(r), pattern, string(a)}
}

// Role is a set of rights on the branches that match a pattern.
type Role string

// The roles. producer includes writer, writer includes reader. admin includes only
// reader: those who grant rights need not be able to write.
const (
	Reader   Role = "reader"
	Writer   Role = "writer"
	Producer Role = "producer"
	Admin    Role = "admin"
	// Machine lets an account make and read blocks. An account with this role cannot have other roles.
	Machine Role = "machine"
	// Registrar lets an account name people, and grant and revoke the roles reader and writer. It is meant for a server that
	// enrolls people who log in with their company's account.
	Registrar Role = "registrar"
	// Caller lets an account call actions on registered branches. It learns their results, and reads nothing else. It needs engine 2.
	Caller Role = "caller"
)

func ParseRole(s string) (Role, error) {
	switch r := Role(s); r {
	case Reader, Writer, Producer, Admin, Machine, Registrar, Caller:
		return r, nil
	}
	return "", fault.New(fault.InvalidValue, "Use caller, reader, writer, producer, admin, machine or registrar. To grant a role of a contract, add --contract.",
		"%q is not a role of the directory (the ledger's record of rights)", s)
}

// CheckPattern checks a pattern of branch names: a name, a name and "/*" for everything
// below it, or "*" for all.
func CheckPattern(pattern string) error {
	if pattern == "*" {
		return nil
	}
	if err := checkName(strings.TrimSuffix(pattern, "/*")); err != nil {
		return fault.New(fault.InvalidValue, "use a branch name, eu/* or *", "%q is not a valid pattern of branches: %w", pattern, err)
	}
	return nil
}

// covering returns all patterns that cover a name or pattern, the narrowest first.
func covering(target string) []string {
	if target == "*" {
		return []string{"*"}
	}
	list := []string{target}
	for i := len(target) - 1; i > 0; i-- {
		if target[i] == '/' && target[i:] != "/*" {
			list = append(list, target[:i]+"/*")
		}
	}
	return append(list, "*")
}

// CheckIdentityName checks the name of an identity: the rule is that of branches, but
// without "/" and capitals. It must not look like an account.
func CheckIdentityName(name string) error {
	if err := checkName(name); err != nil || strings.Contains(name, "/") || strings.HasPrefix(name, "ag1") || name != unicode15.ToLower(name) {
		return fault.New(fault.InvalidValue, "use a name like bob or berlin-till-2",
			"%q is not a valid name for an identity: only a-z, 0-9 and . _ - are allowed, beginning with a letter or digit, but not with ag1", name)
	}
	return nil
}

func checkAccount(what string, a object.Account) error {
	kind, _, err := sign.ParseAccount(string(a))
	if err == nil && kind == sign.KindContract {
		err = fmt.Errorf("%s is a contract, which cannot sign", a)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}

// keyRoom is enough bytes for most keys.
const keyRoom = 160

func encodeKey(key []any) ([]byte, error) { return wire.AppendKey(make([]byte, 0, keyRoom), key...) }

// Package dd does not import branch, but must compute the same names and ids. A test
// compares both.

const (
	mainBranch = "main"
	maxName    = 100
)

// branchDescriptor has the same form as branch.Descriptor.
type branchDescriptor struct {
	Version uint64         `cbor:"1,keyasint"`
	Ledger  object.Hash    `cbor:"2,keyasint"`
	Creator object.Account `cbor:"3,keyasint"`
	Salt    object.Hash    `cbor:"4,keyasint"`
}

// branchID returns the id of the branch that creator makes with salt.
func branchID(ledger object.Hash, creator object.Account, salt object.Hash) (object.Hash, error) {
	if _, _, err := sign.ParseAccount(string(creator)); err != nil {
		return object.Hash{}, err
	}
	data, err := wire.Marshal(branchDescriptor{1, ledger, creator, salt})
	return object.Sum(object.KindBranch, data), err
}

// checkName checks the name of a branch or tag.
func checkName(name string) error {
	good := name != "" && len(name) <= maxName && !strings.Contains(name, "..") && name != "HEAD" && (name == mainBranch || !unicode15.EqualFold(name, mainBranch))
	for _, c := range []byte(name) {
		good = good && (c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || strings.IndexByte("._/-", c) >= 0)
	}
	for part := range strings.SplitSeq(name, "/") {
		good = good && part != "" && strings.IndexByte("._-", part[0]) < 0 &&
			!strings.HasSuffix(part, ".") && !strings.HasSuffix(part, ".lock")
	}
	if !good {
		return fault.New(fault.InvalidRefName, "choose a name like eu, eu/berlin or prices-2027",
			"%q is not a valid name for a branch or tag: use letters, digits, . _ - and parts divided by /, each beginning with a letter or digit", name)
	}
	return nil
}
