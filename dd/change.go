package dd

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// RegisterBranch registers a branch under a free name, with its producer. It needs the
// right Register on the name. The producer needs the role producer there.
type RegisterBranch struct {
	Name     string         `cbor:"1,keyasint"`
	Creator  object.Account `cbor:"2,keyasint"`
	Salt     object.Hash    `cbor:"3,keyasint"`
	Producer object.Account `cbor:"4,keyasint"`
	Policy   string         `cbor:"5,keyasint,omitempty"`
	First    object.Hash    `cbor:"6,keyasint,omitzero"`
}

func (RegisterBranch) kind() OperationKind { return KindRegister }

func (c RegisterBranch) records(s State, op Operation) ([]record, error) {
	if err := checkPolicy(c.Policy); err != nil {
		return nil, err
	}
	id, err := branchID(s.Ledger(), c.Creator, c.Salt)
	if err != nil {
		return nil, err
	}
	if known, ok, err := s.Branch(id); err != nil {
		return nil, err
	} else if ok {
		code := fault.StateConflict
		if known.Name == c.Name && known.Producer == c.Producer {
			code = fault.NoChange
		}
		return nil, fault.New(code, "To list the branches and their names: aergo branch", "branch %s is registered already, as %s, so there is nothing to register", id.Short(), known.Name)
	}
	if err := s.notDeleted(id); err != nil {
		return nil, err
	}
	if err := s.freeName(c.Name); err != nil {
		return nil, err
	}
	q := Question{Account: op.Account, Right: RightRegister, Name: c.Name, Creator: c.Creator, Salt: c.Salt}
	if err := Decide(s, q); err != nil {
		return nil, err
	}
	if err := s.mayBeProducer(c.Producer, c.Name); err != nil {
		return nil, err
	}
	b := Branch{ID: id, Name: c.Name, Creator: c.Creator, Salt: c.Salt, Producer: c.Producer,
		Policy: c.Policy, First: c.First, Registered: op.Created}
	return []record{{keyBranch(id), b}, {keyName(c.Name), id}}, nil
}

// UpdateBranch changes the name or policy of a registered branch. An empty field means no
// change. It needs the right Admin on the old and the new name. The producer needs the
// role producer on the new name.
type UpdateBranch struct {
	ID     object.Hash `cbor:"1,keyasint"`
	Name   string      `cbor:"2,keyasint,omitempty"`
	Policy string      `cbor:"3,keyasint,omitempty"`
}

func (UpdateBranch) kind() OperationKind { return KindUpdate }

func (c UpdateBranch) records(s State, op Operation) ([]record, error) {
	b, ok, err := s.Branch(c.ID)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, fault.New(fault.NoSuchBranch, "List the branches with: aergo branch. Register a local branch before you change its entry.", "branch %s is not registered in the ledger's directory (its record of branches and rights)", c.ID.Short())
	}
	if err := Decide(s, Question{Account: op.Account, Right: RightAdmin, Name: b.Name}); err != nil {
		return nil, err
	}
	var list []record
	if c.Name != "" {
		if b.Name == mainBranch {
			return nil, fault.New(fault.NotForThisBranch, "", "main cannot be renamed: every ledger has a branch main")
		}
		if err := s.freeName(c.Name); err != nil {
			return nil, err
		}
		if err := Decide(s, Question{Account: op.Account, Right: RightAdmin, Name: c.Name}); err != nil {
			return nil, err
		}
		if err := s.mayBeProducer(b.Producer, c.Name); err != nil {
			return nil, err
		}
		list = append(list, record{keyName(b.Name), nil}, record{keyName(c.Name), b.ID})
		b.Name = c.Name
	}
	if c.Policy != "" {
		if err := checkPolicy(c.Policy); err != nil {
			return nil, err
		}
		b.Policy = c.Policy
	}
	return append(list, record{keyBranch(b.ID), b}), nil
}

// Grant gives an account a role on all branches that match a pattern. It needs the right
// Admin on the whole pattern, for reader and writer the right Enroll, for registrar Admin on everything.
type Grant struct {
	Role    Role           `cbor:"1,keyasint"`
	Pattern string         `cbor:"2,keyasint"`
	Account object.Account `cbor:"3,keyasint"`
}

func (Grant) kind() OperationKind { return KindGrant }

func (c Grant) records(s State, op Operation) ([]record, error) {
	given, had, err := s.granted(c)
	if err == nil {
		if err = s.checkCapitals(c.Pattern); fault.Is(err, fault.InvalidRefName) { // the code of other invalid patterns
			err = fault.New(fault.InvalidValue, fault.Of(err).Next, "%v", err)
		}
	}
	if err != nil {
		return nil, err
	}
	q := Question{Account: op.Account, Right: RightAdmin, Name: c.Pattern}
	switch c.Role {
	case Reader, Writer:
		q.Right, q.Whom = RightEnroll, c.Account
	case Registrar: // a registrar names people for the whole ledger
		q.Name = "*"
	}
	if err := Decide(s, q); err != nil {
		return nil, err
	}
	if err := s.notGone(c.Account); err != nil {
		return nil, err
	}
	r := RoleRecord{Role: c.Role, Pattern: c.Pattern, Account: c.Account, By: op.Account, Since: op.Created}
	if had {
		if over, err := s.overrules(op.Account, given); over || err != nil {
			return []record{{keyRole(c.Role, c.Pattern, c.Account), r}}, err
		}
		return nil, fault.New(fault.NoChange, "", "%s is %s on %s already, so granting this role would change nothing", s.who(c.Account), c.Role, c.Pattern)
	}
	m, known, err := get[member](s, keyMember(c.Account))
	if err != nil {
		return nil, err
	}
	caller, err := s.IsCaller(c.Account)
	if err != nil {
		return nil, err
	}
	if (known || caller) && (m.Machine > 0) != (c.Role == Machine) || c.Role == Machine && c.Account == s.Owner() {
		return nil, fault.New(fault.InvalidValue, "Use another key for the account with the role machine.", "an account with the role machine cannot have other roles, and %s would get one", s.who(c.Account))
	}
	return s.grantRecords(r)
}

// Revoke takes back a role that was granted with exactly this pattern. It needs the right
// Admin on the whole pattern, for reader and writer the right Enroll. The owner's roles cannot be revoked.
type Revoke struct {
	Role    Role           `cbor:"1,keyasint"`
	Pattern string         `cbor:"2,keyasint"`
	Account object.Account `cbor:"3,keyasint"`
}

func (Revoke) kind() OperationKind { return KindRevoke }

func (c Revoke) records(s State, op Operation) ([]record, error) {
	given, had, err := s.granted(Grant(c))
	if err != nil {
		return nil, err
	}
	q := Question{Account: op.Account, Right: RightAdmin, Name: c.Pattern}
	if c.Role == Reader || c.Role == Writer {
		q.Right, q.Whom, q.By = RightEnroll, c.Account, given.By
	}
	if err := Decide(s, q); err != nil {
		return nil, err
	}
	if c.Account == s.Owner() {
		return nil, fault.New(fault.PermissionDenied, "", "%s owns the ledger, and the owner always has every right, so the owner's roles cannot be changed", s.who(c.Account))
	}
	if c.Role == Admin && c.Pattern == "*" {
		if err := s.spares(c.Account); err != nil {
			return nil, err
		}
	}
	if !had {
		return nil, fault.New(fault.NoSuchEntry, "Revoke a role with the same branch pattern with which it was granted. To list the roles and their patterns: aergo dd show", "%s has no role %s on %s", s.who(c.Account), c.Role, c.Pattern)
	}
	return s.revokeRecords(c.Role, c.Pattern, c.Account)
}

// granted returns the record of a role if the account has it.
func (s State) granted(g Grant) (given RoleRecord, had bool, err error) {
	if _, err := ParseRole(string(g.Role)); err != nil {
		return given, false, err
	}
	if g.Role == Caller {
		if err := s.needsEngine2("the role caller"); err != nil {
			return given, false, err
		}
	}
	if err := CheckPattern(g.Pattern); err != nil {
		return given, false, err
	}
	if err := checkAccount("account", g.Account); err != nil {
		return given, false, err
	}
	return get[RoleRecord](s, keyRole(g.Role, g.Pattern, g.Account))
}

// AddIdentity gives an account a name, but no right. It needs the right Name, since a misleading name does harm.
type AddIdentity struct {
	Name       string `cbor:"1,keyasint"`
	Descriptor []byte `cbor:"2,keyasint"` // canonical descriptor of the account
}

func (AddIdentity) kind() OperationKind { return KindIdentity }

func (c AddIdentity) records(s State, op Operation) ([]record, error) {
	if err := CheckIdentityName(c.Name); err != nil {
		return nil, err
	}
	d, err := sign.ParseDescriptor(c.Descriptor)
	if err != nil {
		return nil, err
	}
	account := object.Account(sign.AccountOf(d))
	if err := checkAccount("account", account); err != nil {
		return nil, err
	}
	if err := Decide(s, Question{Account: op.Account, Right: RightName, Keys: c.Descriptor}); err != nil {
		return nil, err
	}
	if err := s.notGone(account); err != nil {
		return nil, err
	}
	if known, ok, err := s.Identity(c.Name); err != nil {
		return nil, err
	} else if ok && known.Account == account {
		return nil, fault.New(fault.NoChange, "", "%s is the name of %s already, and two accounts cannot have the same name", c.Name, account)
	} else if ok {
		return nil, fault.New(fault.StateConflict, "Choose another name. To change the keys of "+c.Name+": aergo identity rotate "+c.Name+" KEY, or add-key", "%s is the name of %s already, and two accounts cannot have the same name", c.Name, known.Account)
	}
	if name, ok, err := s.NameOf(account); err != nil {
		return nil, err
	} else if ok {
		return nil, fault.New(fault.StateConflict, "The name of an account cannot be changed. Use "+name+".", "account %s has the name %s already", account, name)
	}
	list := []record{
		{keyIdentity(c.Name), Identity{Name: c.Name, Account: account, Descriptor: c.Descriptor, Added: op.Created}},
		{keyAccount(account), c.Name},
	}
	if present, err := s.Present(account); err != nil || present != nil {
		return list, err // SetKeys has indexed the keys already
	}
	if err := s.checkAlone(account, d); err != nil {
		return nil, err
	}
	keys, err := indexKeys(account, nil, d)
	return append(list, keys...), err
}

// SetVisibility decides whether everybody may read the ledger. It needs the right Admin
// on everything.
type SetVisibility struct {
	Public bool `cbor:"1,keyasint"`
}

func (SetVisibility) kind() OperationKind { return KindVisibility }

func (c SetVisibility) records(s State, op Operation) ([]record, error) {
	if err := Decide(s, Question{Account: op.Account, Right: RightAdmin, Name: "*"}); err != nil {
		return nil, err
	}
	l := s.ledger
	l.Public = c.Public
	return []record{{keyLedger(), l}}, nil
}

func checkPolicy(policy string) error {
	switch policy {
	case "", "automatic", "consistent":
		return nil
	}
	return fault.New(fault.InvalidValue, "use automatic or consistent", "%q is not a merge policy", policy)
}

// DeleteBranch removes a branch from the directory. The name becomes free, but the id
// stays used, so a later branch of that name is another branch. Nobody can publish new
// blocks or head statements of a deleted branch; its earlier blocks remain valid. It
// needs the right Admin on the name. main and protected branches cannot be deleted.
type DeleteBranch struct {
	ID   object.Hash `cbor:"1,keyasint"`
	Name string      `cbor:"2,keyasint"` // its present name, so that the signer can read which branch it is
}

// Deleted is the record of a deleted branch.
type Deleted struct {
	ID    object.Hash    `cbor:"1,keyasint"`
	Name  string         `cbor:"2,keyasint"` // its last name, which decides who may read the branch
	By    object.Account `cbor:"3,keyasint"`
	Since uint64         `cbor:"4,keyasint"` // number of the directory block
	Time  int64          `cbor:"5,keyasint"` // ms since 1970
}

func keyDeleted(id object.Hash) []any { return []any{"deleted", id[:]} }

// Deleted returns the record of a branch if it was deleted.
func (s State) Deleted(id object.Hash) (Deleted, bool, error) {
	return get[Deleted](s, keyDeleted(id))
}

func (DeleteBranch) kind() OperationKind { return KindDelete }

func (c DeleteBranch) records(s State, op Operation) ([]record, error) {
	b, ok, err := s.Branch(c.ID)
	if err != nil {
		return nil, err
	}
	if !ok {
		if err := s.notDeleted(c.ID); err != nil {
			return nil, err
		}
		return nil, fault.New(fault.NoSuchBranch, "Delete a local branch with: aergo branch -d NAME", "branch %s is not registered in the ledger's directory (its record of branches and rights)", c.ID.Short())
	}
	if err := Decide(s, Question{Account: op.Account, Right: RightAdmin, Name: b.Name}); err != nil {
		return nil, err
	}
	switch {
	case b.Name == mainBranch:
		return nil, fault.New(fault.NotForThisBranch, "", "main cannot be deleted: every ledger has a branch main")
	case b.Name != c.Name:
		return nil, fault.New(fault.BranchLocked, "If you still want to delete the branch, sign a new request.", "branch %s is now called %s, not %s: it was renamed after the request to delete it was signed", b.ID.Short(), b.Name, c.Name)
	case b.Protection != nil:
		return nil, fault.New(fault.BranchLocked, "End the protection first: aergo branch unprotect "+b.Name, "branch %s is protected, so it cannot be deleted", b.Name)
	}
	gone := Deleted{ID: b.ID, Name: b.Name, By: op.Account, Since: s.block.Number + 1, Time: op.Created}
	return []record{{keyBranch(b.ID), nil}, {keyName(b.Name), nil}, {keyDeleted(b.ID), gone}}, nil
}

// notDeleted returns AG0532 if a branch was deleted.
func (s State) notDeleted(id object.Hash) error {
	d, ok, err := s.Deleted(id)
	if err == nil && ok {
		return fault.New(fault.BranchDeleted, "Continue on a new branch from its head: aergo switch -c NAME",
			"branch %s (id %s) was deleted in directory block %d by %s", d.Name, id.Short(), d.Since, s.who(d.By))
	}
	return err
}
