package dd

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Entry is an operation of the directory, with its place in the chain.
type Entry struct {
	Number   uint64 // number of the directory block
	Position int    // place in the block, from 0
	Block    object.Hash
	Time     time.Time // time of the block
	Producer object.Account

	ID      object.Hash // zero in block 0, which has no operations
	Account object.Account
	Kind    string // "grant", "identity", …
	Created time.Time
	Change  Change // nil in block 0
	Message string // the author's explanation, or ""
}

func OperationsOf(b Block) ([]Entry, error) {
	of := Entry{Number: b.Number, Block: b.ID, Time: time.UnixMilli(b.Time).UTC(), Producer: b.Producer}
	if b.Number == 0 {
		of.Kind, of.Account, of.Created = "genesis", b.Producer, of.Time
		return []Entry{of}, nil
	}
	list := make([]Entry, len(b.Operations))
	for i, data := range b.Operations {
		op, change, err := DecodeOperation(data)
		if err != nil {
			return nil, fmt.Errorf("directory block %d: %w", b.Number, err)
		}
		o := of
		o.Position, o.ID, o.Account, o.Kind = i, SignedOperation{Data: data}.ID(), op.Account, op.Kind.String()
		o.Created, o.Change, o.Message = time.UnixMilli(op.Created).UTC(), change, op.Message()
		list[i] = o
	}
	return list, nil
}

// Field is a named value of a change of the directory.
type Field struct {
	Name  string
	Value any // string, uint64 or bool
}

// Text describes an operation in words. who returns the name of an account.
func (o Entry) Text(who func(object.Account) string) string {
	switch c := o.Change.(type) {
	case nil:
		return "begin the ledger"
	case RegisterBranch:
		return fmt.Sprintf("register branch %s, producer %s", c.Name, who(c.Producer))
	case UpdateBranch:
		s := "change branch " + c.ID.Short()
		if c.Name != "" {
			s += ", name " + c.Name
		}
		if c.Policy != "" {
			s += ", merges " + c.Policy
		}
		return s
	case ProtectBranch:
		if c.Off {
			return "end the protection of branch " + c.ID.Short()
		}
		s := "protect branch " + c.ID.Short()
		if c.Producer != "" {
			s += ", producer " + who(c.Producer)
		}
		for _, a := range c.Standbys {
			s += ", standby " + who(a)
		}
		if c.Policy != "" {
			s += ", merges " + c.Policy
		}
		if c.Approvals > 0 {
			s += fmt.Sprintf(", approvals %d", c.Approvals)
		}
		if c.Invariants {
			s += ", INVARIANTs stay"
		}
		return s
	case AddTag:
		return fmt.Sprintf("tag %s at block %s", c.Name, c.Block.Short())
	case SetToken:
		return c.text()
	case Import:
		return c.text()
	case NameOwner:
		return "name the owner " + c.Name
	case OpenContract:
		switch c {
		case OpenDeploys():
			return "let anybody deploy personal contracts"
		case CloseDeploys():
			return "close deploys and personal contracts to accounts without a role"
		}
		if c.Owner == "" {
			return fmt.Sprintf("close contract %s to accounts without a role", c.Contract)
		}
		return fmt.Sprintf("let anybody call contract %s of %s", c.Contract, who(c.Owner))
	case DeleteTag:
		return fmt.Sprintf("withdraw tag %s at block %s", c.Name, c.Block.Short())
	case Grant:
		return grantText(c, who)
	case Revoke:
		return revokeText(Grant(c), who)
	case AddIdentity:
		return fmt.Sprintf("name %s = %s", c.Name, accountOfDescriptor(c.Descriptor))
	case SetKeys:
		return fmt.Sprintf("change the keys of %s: %s", who(c.Account), keysText(c.Descriptor))
	case SetVisibility:
		if c.Public {
			return "make the ledger public"
		}
		return "make the ledger private"
	case AnchorBranch:
		return fmt.Sprintf("anchor branch %s at block %d, %s", c.Branch.Short(), c.Number, c.Block.Short())
	case SetThreshold:
		if c.Threshold == 1 {
			return "multi-admin operations need 1 admin"
		}
		return fmt.Sprintf("multi-admin operations need %d admins", c.Threshold)
	case SetEngine:
		return fmt.Sprintf("activate engine %d", c.Engine)
	case SetPeer:
		return peerText(c, who)
	case SetProducer:
		s := "directory producer " + who(c.Account)
		for _, a := range c.Standbys {
			s += ", standby " + who(a)
		}
		if !c.After.IsZero() {
			s += ", after directory block " + c.After.Short()
		}
		return s
	case SetValidators:
		return "directory validators " + strings.Join(slices.Sorted(slices.Values(slicesx.Map(c.Validators, who))), ", ")
	case TakeDirectory:
		return "take over as producer of the directory"
	case RevokeKey:
		return revocationText(c, who)
	case BeginEpoch:
		return fmt.Sprintf("begin an epoch of branch %s after block %d, %s, producer %s", c.Branch.Short(), c.Number, c.Block.Short(), who(c.Producer))
	case DeleteBranch:
		return fmt.Sprintf("delete branch %s, %s", c.Name, c.ID.Short())
	case Erase:
		return eraseText(c)
	case SetPrice:
		if c.PerMillion == 0 {
			return "end the price of branch " + c.ID.Short()
		}
		s := fmt.Sprintf("a million gas on branch %s costs %d billionths of %s", c.ID.Short(), c.PerMillion, c.Coin)
		if c.Stake {
			s += ", stake elects the validators"
		}
		if c.MinStake > 0 {
			s += fmt.Sprintf(", anybody with a stake of %d coins can stand", c.MinStake)
		}
		return s
	case Nominate:
		return "vote for the validators and standbys " + strings.Join(slicesx.Map(slices.Concat(c.Validators, c.Standbys), who), ", ")
	}
	return o.Kind
}

// revokedShown is how many branches the text of a revocation names, so that it fits on a
// line.
const revokedShown = 8

func revocationText(c RevokeKey, who func(object.Account) string) string {
	s := "revoke account " + who(c.Account)
	if len(c.Key) > 0 {
		s = fmt.Sprintf("revoke key %s of %s", KeyText(c.Key), who(c.Account))
	}
	for n, last := range c.Last {
		if n == revokedShown {
			s += fmt.Sprintf(", and %d more branches", len(c.Last)-n)
			break
		}
		if last.IsOpen() {
			s += ", after block " + last.Block.Short()
			continue
		}
		s += fmt.Sprintf(", on branch %s after block %s", last.Branch.Short(), last.Block.Short())
	}
	if len(c.Keys) > 0 {
		s += "; the account now signs with " + keysText(c.Keys)
	}
	if c.Reason != "" {
		s += ": " + c.Reason
	}
	return s
}

func peerText(c SetPeer, who func(object.Account) string) string {
	if c.Off {
		return "remove peer " + c.Name
	}
	s := "peer " + c.Name
	if c.Mirror {
		s = "mirror " + c.Name
	}
	s += " = " + who(accountOfDescriptor(c.Descriptor))
	if len(c.Addresses) > 0 {
		s += " at " + strings.Join(c.Addresses, " ")
	}
	return s
}

// NewKeys returns the full public keys that an account gets by the change, or nil.
// Compare these keys: the few digits that Text shows prove nothing.
func (o Entry) NewKeys() []string {
	var descriptor []byte
	switch c := o.Change.(type) {
	case AddIdentity:
		descriptor = c.Descriptor
	case SetKeys:
		descriptor = c.Descriptor
	case RevokeKey:
		descriptor = c.Keys
	}
	d, err := sign.ParseDescriptor(descriptor)
	if err != nil {
		return nil
	}
	var lines []string
	for _, k := range d.Keys() {
		if line, err := sign.MarshalPublicKey(k, ""); err == nil {
			lines = append(lines, line)
		}
	}
	return lines
}

// eraseText lists erased transactions, as many as fit on a line.
func eraseText(c Erase) string {
	var list []string
	for n, id := range c.Transactions {
		if n == revokedShown {
			list = append(list, fmt.Sprintf("%d more transactions", len(c.Transactions)-n))
			break
		}
		list = append(list, "transaction "+id.Short())
	}
	if n := len(c.Values); n == 1 {
		list = append(list, "the value of a row")
	} else if n > 1 {
		list = append(list, fmt.Sprintf("%d values of rows", n))
	}
	for _, name := range c.Files[:min(len(c.Files), revokedShown)] {
		list = append(list, "file "+name.Short())
	}
	if n := len(c.Files) - revokedShown; n > 0 {
		list = append(list, fmt.Sprintf("%d more files", n))
	}
	return "erase " + strings.Join(list, ", ") + "; reason: " + c.Reason.String()
}

// KeyText returns the short form of a key for people.
func KeyText(key []byte) string { return hex.EncodeToString(key[:min(4, len(key))]) }

// Fields returns the fields of the change, named as in its format. It is empty for a kind
// that this version does not know.
func (o Entry) Fields() []Field {
	list := []Field{}
	add := func(pairs ...any) { // names and values in turn; an empty text is left out
		for i := 0; i < len(pairs); i += 2 {
			if pairs[i+1] != "" {
				list = append(list, Field{pairs[i].(string), pairs[i+1]})
			}
		}
	}
	switch c := o.Change.(type) {
	case RegisterBranch:
		add("name", c.Name, "creator", string(c.Creator), "producer", string(c.Producer), "policy", c.Policy,
			"first", HashText(c.First))
	case UpdateBranch:
		add("branch", c.ID.String(), "name", c.Name, "policy", c.Policy)
	case ProtectBranch:
		add("branch", c.ID.String(), "protected", !c.Off, "block", HashText(c.From), "producer", string(c.Producer))
		add("standbys", accountsText(c.Standbys), "policy", c.Policy, "approvals", c.Approvals,
			"require_invariants", c.Invariants)
	case AddTag:
		add("name", c.Name, "block", c.Block.String(), "branch", c.Branch.String(), "message", c.Message)
	case SetToken:
		add("name", c.Name, "deleted", len(c.Settings) == 0)
	case NameOwner:
		add("name", c.Name)
	case OpenContract:
		add("contract", c.Contract, "owner", string(c.Owner))
	case DeleteTag:
		add("name", c.Name, "block", c.Block.String())
	case Grant:
		add("role", string(c.Role), "pattern", c.Pattern, "account", string(c.Account))
	case Revoke:
		add("role", string(c.Role), "pattern", c.Pattern, "account", string(c.Account))
	case AddIdentity:
		add("name", c.Name, "account", string(accountOfDescriptor(c.Descriptor)))
	case SetKeys:
		add("account", string(c.Account), "keys", keysText(c.Descriptor))
	case SetVisibility:
		add("public", c.Public)
	case AnchorBranch:
		add("branch", c.Branch.String(), "block", c.Block.String(), "number", c.Number, "epoch", c.Epoch, "sequence", c.Sequence)
	case SetThreshold:
		add("threshold", c.Threshold)
	case SetEngine:
		add("engine", c.Engine)
	case SetPeer:
		add("name", c.Name, "removed", c.Off)
		if !c.Off {
			add("account", string(accountOfDescriptor(c.Descriptor)), "addresses", strings.Join(c.Addresses, " "),
				"mirror", c.Mirror)
		}
	case SetProducer:
		add("account", string(c.Account))
		if !c.After.IsZero() {
			add("after", c.After.String())
		}
		add("standbys", accountsText(c.Standbys))
	case SetValidators:
		add("validators", accountsText(c.Validators))
	case RevokeKey:
		add("account", string(c.Account), "key", hex.EncodeToString(c.Key))
		last := slicesx.Map(c.Last, func(l Last) string { return l.Branch.String() + "=" + l.Block.String() })
		add("last", strings.Join(last, " "), "reason", c.Reason, "descriptor", hex.EncodeToString(c.Keys))
	case BeginEpoch:
		add("branch", c.Branch.String(), "producer", string(c.Producer), "block", c.Block.String(), "number", c.Number)
	case DeleteBranch:
		add("branch", c.ID.String(), "name", c.Name)
	case Erase:
		add("reason", c.Reason.String(), "transactions", hashesText(c.Transactions), "values", hashesText(c.Values), "files", hashesText(c.Files))
	case SetPrice:
		add("branch", c.ID.String(), "price", c.PerMillion, "coin", c.Coin, "owner", string(c.Owner), "stake", c.Stake)
		if c.MinStake > 0 {
			add("minimum stake", c.MinStake)
		}
	case Nominate:
		add("validators", accountsText(c.Validators), "standbys", accountsText(c.Standbys), "address", c.Address)
	}
	return list
}

func accountsText(list []object.Account) string {
	return strings.Join(slicesx.Map(list, func(a object.Account) string { return string(a) }), " ")
}

func hashesText(ids []object.Hash) string {
	return strings.Join(slicesx.Map(ids, object.Hash.String), " ")
}

func HashText(h object.Hash) string {
	if h.IsZero() {
		return ""
	}
	return h.String()
}

// keysText lists the keys of a verified descriptor.
func keysText(data []byte) string {
	d, err := sign.ParseDescriptor(data)
	if err != nil {
		return ""
	}
	return d.String()
}

func accountOfDescriptor(data []byte) object.Account {
	d, err := sign.ParseDescriptor(data)
	if err != nil {
		return ""
	}
	return object.Account(sign.AccountOf(d))
}

// grantText describes a grant. One that only records a setting is named as that setting.
func grantText(g Grant, who func(object.Account) string) string {
	switch g {
	case ReviewGrant(g.Pattern):
		return "require review on " + g.Pattern
	case EditorGrant(g.Account):
		return "grant editor to " + who(g.Account)
	}
	return fmt.Sprintf("grant %s to %s on %s", g.Role, who(g.Account), g.Pattern)
}

// revokeText is grantText for the end of a grant.
func revokeText(g Grant, who func(object.Account) string) string {
	switch g {
	case ReviewGrant(g.Pattern):
		return "stop requiring review on " + g.Pattern
	case EditorGrant(g.Account):
		return "revoke editor from " + who(g.Account)
	}
	return fmt.Sprintf("revoke %s from %s on %s", g.Role, who(g.Account), g.Pattern)
}
