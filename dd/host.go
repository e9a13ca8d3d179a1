package dd

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// HostName is the name of a multi-ledger host in the directories whose blocks it makes. Later hosts get "host-2" and so on.
const HostName = "host"

// Hosted reports whether a multi-ledger host makes the blocks of the directory.
func (s State) Hosted() (bool, error) {
	if machine, err := s.IsMachine(s.Producer()); !machine {
		return false, err
	}
	name, _, err := s.NameOf(s.Producer())
	return name == HostName || strings.TrimRight(name, "0123456789") == HostName+"-", err
}

// ownerName is the name that the owner has from the beginning. It always means the owner.
const ownerName = "owner"

// NameOwner gives the owner a name of their own, once. Only the owner signs it, and it needs engine 2.
type NameOwner struct {
	Name string `cbor:"1,keyasint"`
}

func (NameOwner) kind() OperationKind { return KindNameOwner }

func (c NameOwner) records(s State, op Operation) ([]record, error) {
	if err := cmp.Or(s.needsEngine2("a name for the owner"), CheckIdentityName(c.Name)); err != nil {
		return nil, err
	}
	if op.Account != s.Owner() {
		return nil, fault.New(fault.PermissionDenied, "", "only the owner can choose the owner's name")
	}
	owner, _, err1 := s.Identity(ownerName)
	_, taken, err2 := s.Identity(c.Name)
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}
	if taken || owner.Name != ownerName {
		return nil, fault.New(fault.StateConflict, "To list the names: aergo identity list", "the name %s is taken, or the owner has a name already", c.Name)
	}
	owner.Name = c.Name
	return []record{{keyIdentity(ownerName), nil}, {keyIdentity(c.Name), owner}, {keyAccount(owner.Account), c.Name}}, nil
}

// GrantMessages returns the message with which each role was last granted. blocks yields the directory, the newest block first.
func GrantMessages(blocks iter.Seq2[Block, error]) (map[Grant]string, error) {
	messages := map[Grant]string{}
	for b, err := range blocks {
		if err != nil {
			return nil, err
		}
		entries, err := OperationsOf(b)
		if err != nil {
			return nil, err
		}
		for _, e := range slices.Backward(entries) {
			g, is := e.Change.(Grant)
			if _, newer := messages[g]; is && !newer {
				messages[g] = e.Message
			}
		}
	}
	return messages, nil
}

// Grant returns the change that has granted the role.
func (r RoleRecord) Grant() Grant { return Grant{Role: r.Role, Pattern: r.Pattern, Account: r.Account} }
