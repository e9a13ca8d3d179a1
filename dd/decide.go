package dd

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Right is a kind of access.
type Right uint8

// The rights.
const (
	RightRead     Right = iota + 1 // read a branch, or the ledger if the question names no branch
	RightWrite                     // send transactions to a branch
	RightProduce                   // make a branch's blocks and head statements
	RightMerge                     // settle conflicts of a merge into a branch
	RightAdmin                     // administer the branches under a name or pattern
	RightRegister                  // register a branch under a name
	RightTag                       // tag a block of a branch
	RightDirect                    // make directory blocks
	RightSign                      // sign for the account with these keys
	RightApprove                   // approve merges into a branch
	RightRoot                      // decide root matters
	RightPeer                      // change the addresses of a peer
	RightEnroll                    // give and take the roles reader and writer on the branches under a name or pattern
	RightName                      // give an account its name
	RightCall                      // call the actions of contracts on a branch
)

var rightNames = map[Right]string{
	RightRead:     "read",
	RightWrite:    "write to",
	RightProduce:  "make blocks of",
	RightMerge:    "settle conflicts on",
	RightAdmin:    "administer",
	RightRegister: "register",
	RightTag:      "tag blocks of",
	RightDirect:   "make directory blocks of",
	RightSign:     "sign for",
	RightApprove:  "approve merges into",
	RightRoot:     "rule",
	RightPeer:     "move",
	RightEnroll:   "enroll people on",
	RightName:     "name accounts on",
	RightCall:     "call actions on",
}

// String returns the right as a verb.
func (r Right) String() string {
	if name, ok := rightNames[r]; ok {
		return name
	}
	return fmt.Sprintf("do %d to", uint8(r))
}

// Question asks whether an account has a right.
type Question struct {
	Account object.Account // empty for an anonymous reader
	Right   Right
	// Branch is the id of a branch. It is zero if the question is about a name that may
	// not exist yet, a pattern, or the whole ledger.
	Branch object.Hash
	// Name is the local name of an unregistered branch or, if Branch is zero, a name or
	// pattern. It is ignored for a registered branch, whose name is in the directory.
	Name string
	// Creator and Salt are required for an unregistered branch. They must give its id.
	Creator object.Account
	Salt    object.Hash
	// LocalOnly says that the unregistered branch never leaves this replica. Never set it from what another replica has sent.
	LocalOnly bool
	// Keys is used by RightSign: the canonical descriptor that has signed. Empty means
	// the account's first descriptor, whose hash is the account. RightName uses it, too: the
	// first descriptor of the account that gets the name.
	Keys []byte
	// Whom and By are used by RightEnroll: the account whose roles change and, if it loses a role, the account that granted the
	// role.
	Whom, By object.Account
	// With is used by RightRoot: the other accounts that have signed.
	With []object.Account
}

// Decide is the one function that decides permissions. It returns nil for yes. A denial
// is a fault and names accounts that have the right:
//
// - AG0501: a role is missing
// - AG0502: the account is not the branch's producer
// - AG0503: the account is not the directory's producer
// - AG0504: the name belongs to another branch
// - AG0505: too few admins have signed
// - AG0506: these are not the account's present keys
// - AG0532: the branch was deleted
//
// The rules:
//   - The owner has every right, but does not make the blocks of a registered branch or of
//     the directory unless he is their producer.
//   - producer includes writer, writer includes reader; admin includes reader. A role applies
//     to every name that its pattern covers. Admin on a pattern needs a role whose pattern
//     covers all of it.
//   - Call: writers and, on a registered branch, callers. The role caller includes no other right.
//   - In a public ledger everybody may read.
//   - A denied reader learns nothing about what exists: every denial to a stranger has the
//     same text and takes the same time. Other denials give details. So ask RightRead first.
//   - Only the producer that the directory names makes blocks of a registered branch, and only
//     while he has the role producer or machine there.
//   - Only the creator makes blocks of an unregistered branch. He needs the role writer on its
//     name, and no registered branch may have that name.
//   - The creator of a local-only branch needs no role to read and write it, to make its blocks, or to merge into it.
//   - A deleted branch can only be read, by the rights on its last name.
//   - Register: admins of the name, and the branch's creator with the role producer.
//   - Merge and Tag: producers and admins.
//   - Root: admins of everything, each once, exactly as many as the threshold, or all if there
//     are fewer. Root matters are the role admin on *, other accounts' keys, revocations, the
//     directory's producer, the engine and the threshold itself.
//   - Sign: the account's present keys, or earlier keys that are all still present and needed
//     at least as many signatures. A block and its transactions are signed by the keys that
//     are present at the directory block that the block names.
//   - Approve: writers, producers and admins.
//   - Peer: the account of the peer Name, and admins of everything.
//   - Enroll: admins of the name or pattern. Registrars too, but they give roles only to accounts that
//     have a name, and take back only what they gave themselves.
//   - Name: admins of everything. Registrars too, but only for an account that is new to the directory.
//
// Decide reads nothing but s and q. An error that is not a fault means that the state
// could not be read.
func Decide(s State, q Question) error {
	if q.LocalOnly && q.Account == q.Creator && slices.Contains(rightsOnLocalBranch, q.Right) {
		_, err := s.find(q)
		return err
	}

	kept := s.kept()
	if kept == nil || q.Right != RightRead && q.Right != RightWrite && q.Right != RightCall && q.Right != RightProduce && q.Right != RightSign {
		return s.decide(q)
	}
	asked := access{q.Right, q.Account, q.Creator, q.Branch, q.Salt, q.Name, string(q.Keys)}
	_, err := opaque.MemoOf(&kept.allowed).Do(asked, func() (struct{}, error) { return struct{}{}, s.decide(q) })
	return err
}

// rightsOnLocalBranch are those that the creator of a local-only branch has there.
var rightsOnLocalBranch = []Right{RightRead, RightWrite, RightProduce, RightMerge}

// access is a Question about one of the rights that every statement needs. A state remembers those that it has allowed.
type access struct {
	right            Right
	account, creator object.Account
	branch, salt     object.Hash
	name, keys       string
}

func (s State) decide(q Question) error {
	switch q.Right {
	case RightDirect:
		if s.HasValidators() {
			return fault.New(fault.NotDirectoryProducer, "Send a request to the running server of one of them.",
				"%s may not make directory blocks alone: the validators %s make them together", s.who(q.Account), s.names(s.Validators()))
		}
		if q.Account != s.Producer() {
			return fault.New(fault.NotDirectoryProducer, "Send a request to "+s.who(s.Producer())+".",
				"%s may not make directory blocks: only %s may", s.who(q.Account), s.who(s.Producer()))
		}
		return nil
	case RightSign:
		return s.signsBy(q.Account, q.Keys)
	case RightRoot:
		return s.mayRoot(q)
	case RightRead:
		return s.mayRead(q)
	case RightPeer:
		return s.mayMove(q)
	case RightName:
		return s.mayName(q)
	}
	t, err := s.find(q)
	if err != nil {
		return err
	}
	switch q.Right {
	case RightWrite:
		return s.need(q, t, Writer, Producer)
	case RightCall:
		return s.mayCall(q.Account, t)
	case RightProduce:
		return s.mayProduce(q, t)
	case RightMerge, RightTag:
		return s.need(q, t, Producer, Admin)
	case RightApprove:
		return s.need(q, t, Writer, Producer, Admin)
	case RightAdmin:
		return s.need(q, t, Admin)
	case RightEnroll:
		return s.mayEnroll(q, t)
	case RightRegister:
		if q.Creator == q.Account {
			return s.need(q, t, Producer, Admin)
		}
		return s.need(q, t, Admin)
	}
	return fmt.Errorf("right %d is not known", q.Right)
}

// target is the subject of a question.
type target struct {
	name   string  // a branch name or a pattern; empty for the whole ledger
	branch *Branch // nil if the branch is not registered
}

func (s State) find(q Question) (target, error) {
	if !q.Branch.IsZero() {
		b, ok, err := s.Branch(q.Branch)
		if err != nil {
			return target{}, err
		}
		if ok {
			return target{b.Name, &b}, nil
		}
		if d, gone, err := s.Deleted(q.Branch); err != nil {
			return target{}, err
		} else if gone && q.Right == RightRead {
			return target{d.Name, nil}, nil
		} else if gone {
			return target{}, s.notDeleted(q.Branch)
		}
		id, err := s.branchID(q.Creator, q.Salt)
		if err != nil {
			return target{}, fault.New(fault.NoSuchBranch, "", "the rights on branch %s cannot be checked, because the branch is not registered and its creator is unknown: %w", q.Branch.Short(), err)
		}
		if id != q.Branch {
			return target{}, fault.New(fault.BadSignature, "Name the account that created the branch.", "%[2]s is not the creator of branch %[1]s, because the id of the branch does not match this account", q.Branch.Short(), s.who(q.Creator))
		}
		if err := checkName(q.Name); err != nil {
			return target{}, err
		}
		other, ok, err := s.BranchNamed(q.Name)
		if err != nil {
			return target{}, err
		}
		if ok {
			return target{}, fault.New(fault.BranchNameTaken, "Give this branch another name: aergo branch -m NEW",
				"the name %s is registered for the branch with the id %s, and this branch has the id %s, so they are different branches with the same name", q.Name, other.ID.Short(), q.Branch.Short())
		}
		return target{q.Name, nil}, nil
	}
	if q.Name == "" {
		return target{}, fault.New(fault.InvalidValue, "", "the right to %s cannot be checked, because no branch or pattern was given", q.Right)
	}
	if err := CheckPattern(q.Name); err != nil {
		return target{}, err
	}
	b, ok, err := s.BranchNamed(q.Name)
	if err != nil || !ok {
		return target{name: q.Name}, err
	}
	return target{q.Name, &b}, nil
}

// need checks that the account has one of the roles. A denial recommends the first one.
func (s State) need(q Question, t target, roles ...Role) error {
	ok, err := s.holds(q.Account, t.name, roles...)
	if err != nil || ok {
		return err
	}
	who := s.who(q.Account)
	return fault.New(fault.PermissionDenied,
		fmt.Sprintf("ask an admin for: aergo grant %s --to %s --branch '%s'\nThen, in a clone: aergo fetch", roles[0], who, t.name),
		"%s may not %s %s: that needs the role %s there; accounts with this right: %s", who, q.Right, t.name, either(roles), s.holders(t.name, roles...))
}

func either(roles []Role) string {
	text := string(roles[0])
	for i, r := range roles[1:] {
		if i < len(roles)-2 {
			text += ", " + string(r)
		} else {
			text += " or " + string(r)
		}
	}
	return text
}

func (s State) mayProduce(q Question, t target) error {
	if t.branch == nil {
		if q.Branch.IsZero() {
			return fault.New(fault.InvalidValue, "", "an unregistered branch must be named by its id")
		}
		if q.Account != q.Creator {
			return fault.New(fault.NotProducer, "Register the branch first: aergo branch --register NAME", "%s may not make blocks of %s: the branch is not registered, so only its creator %s may",
				s.who(q.Account), t.name, s.who(q.Creator))
		}
		return s.need(q, t, Writer, Producer)
	}
	if p := t.branch.Protection; p != nil && slices.Contains(p.Council, q.Account) {
		return s.need(q, t, Producer, Machine)
	}
	if q.Account != t.branch.Producer {
		next := "Sign with its producer's key (--key), or work on a branch of your own: aergo switch -c NAME"
		if p := t.branch.Protection; p != nil && slices.Contains(p.Standbys, q.Account) {
			next = "You are a standby of this branch and can take it over: aergo branch takeover " + t.name
		}
		return fault.New(fault.NotProducer, next, "%s may not make blocks of %s: its producer is %s",
			s.who(q.Account), t.name, s.who(t.branch.Producer))
	}
	return s.need(q, t, Producer, Machine)
}

// member counts the roles of an account, by kind. An account without roles has no such
// record, so that one read identifies a stranger.
type member struct {
	_        struct{} `cbor:",toarray"`
	Reader   uint64
	Writer   uint64
	Producer uint64
	Admin    uint64
	Machine  uint64

	Registrar uint64
}

func keyMember(a object.Account) []any { return []any{"member", string(a)} }

func (m *member) of(r Role) *uint64 {
	switch r {
	case Reader:
		return &m.Reader
	case Writer:
		return &m.Writer
	case Producer:
		return &m.Producer
	case Machine:
		return &m.Machine
	case Registrar:
		return &m.Registrar
	}
	return &m.Admin
}

// grantRecords returns the records that grant a role, which the account must not have
// yet.
func (s State) grantRecords(r RoleRecord) ([]record, error) {
	if r.Role == Caller {
		count, err := s.countCaller(r.Account, 1)
		return []record{{keyRole(r.Role, r.Pattern, r.Account), r}, count}, err
	}
	m, _, err := get[member](s, keyMember(r.Account))
	*m.of(r.Role)++
	return []record{{keyRole(r.Role, r.Pattern, r.Account), r}, {keyMember(r.Account), m}}, err
}

// revokeRecords returns the records that revoke a role, which the account must have.
func (s State) revokeRecords(r Role, pattern string, a object.Account) ([]record, error) {
	if r == Caller {
		count, err := s.countCaller(a, -1)
		return []record{{keyRole(r, pattern, a), nil}, count}, err
	}
	m, _, err := get[member](s, keyMember(a))
	*m.of(r)--
	left := record{keyMember(a), m}
	if m == (member{}) {
		left.value = nil
	}
	return []record{{keyRole(r, pattern, a), nil}, left}, err
}

// IsMachine reports whether an account has the role machine, which only makes blocks. A person must
// request its merges.
func (s State) IsMachine(a object.Account) (bool, error) {
	m, _, err := get[member](s, keyMember(a))
	return m.Machine > 0, err
}

// IsMember reports whether an account is the owner, or has another role than Caller.
func (s State) IsMember(a object.Account) (bool, error) {
	if a == s.Owner() {
		return true, nil
	}
	return s.hasRecord(keyMember(a))
}

// OnlyReads reports whether an account has no other role than reader, and is not the owner.
func (s State) OnlyReads(a object.Account) (bool, error) {
	m, _, err := get[member](s, keyMember(a))
	return a != s.Owner() && m == member{Reader: m.Reader}, err
}

// holds reports whether an account is the owner or has one of the roles on a name or
// pattern. The cost depends on the depth of the name, not on the number of grants.
func (s State) holds(a object.Account, target string, roles ...Role) (bool, error) {
	if a == s.Owner() {
		return true, nil
	}
	m, ok, err := get[member](s, keyMember(a))
	if err != nil || !ok {
		return false, err
	}
	for _, pattern := range covering(target) {
		for _, r := range roles {
			if *m.of(r) == 0 {
				continue
			}
			if ok, err := s.hasRecord(keyRole(r, pattern, a)); ok || err != nil {
				return ok, err
			}
		}
	}
	return false, nil
}

// mayRead is the rule of RightRead. It looks up the subject of the question only for
// members, so that a stranger cannot learn from the time of a denial what exists.
func (s State) mayRead(q Question) error {
	allowed, err := s.reads(q)
	if err != nil && fault.Of(err) == nil || allowed {
		return err
	}
	return deniedRead()
}

func (s State) reads(q Question) (bool, error) {
	if own, err := s.isOwn(q); own || err != nil {
		return own, err
	}
	if !s.Public() {
		if known, err := s.IsMember(q.Account); !known || err != nil {
			return false, err
		}
	}
	t := target{name: q.Name}
	var err error
	if !q.Branch.IsZero() {
		t, err = s.find(q)
	} else if q.Name != "" { // the branch need not exist
		err = CheckPattern(q.Name)
	}
	if err != nil || s.Public() || t.name == "" {
		return err == nil, err
	}
	return s.holds(q.Account, t.name, Reader, Writer, Producer, Admin, Machine)
}

// branchID is the function branchID for this ledger.
func (s State) branchID(creator object.Account, salt object.Hash) (object.Hash, error) {
	return remember(s, "branch", string(creator)+string(salt[:]), func() (object.Hash, error) { return branchID(s.Ledger(), creator, salt) })
}

// isOwn reports whether the question is about an unregistered branch that the asker has
// created. It does not check whether the name is taken: the answer would reveal names.
func (s State) isOwn(q Question) (bool, error) {
	if q.Branch.IsZero() || q.Account == "" || q.Creator != q.Account || checkName(q.Name) != nil {
		return false, nil
	}
	if id, err := s.branchID(q.Creator, q.Salt); err != nil || id != q.Branch {
		return false, nil // an error would reveal more than "no"
	}
	if registered, err := s.hasRecord(keyBranch(q.Branch)); registered || err != nil {
		return false, err
	}
	deleted, err := s.hasRecord(keyDeleted(q.Branch)) // a deleted branch has the work of others
	return !deleted, err
}

// deniedRead returns the same error for everybody who may not read, whether the subject
// exists or not.
func deniedRead() error {
	return fault.New(fault.PermissionDenied, "Ask the owner for the role reader.", "you may not read this, or it does not exist")
}
