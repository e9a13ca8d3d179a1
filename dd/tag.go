package dd

import (
	"fmt"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// AddTag gives a block a name that never moves. It needs the right Tag on the registered branch
// that holds the block. The directory cannot check that the branch really holds it.
type AddTag struct {
	Name    string      `cbor:"1,keyasint"`
	Block   object.Hash `cbor:"2,keyasint"`
	Branch  object.Hash `cbor:"3,keyasint"`
	Message string      `cbor:"4,keyasint,omitempty"`
}

func (AddTag) kind() OperationKind { return KindTag }

func (c AddTag) records(s State, op Operation) ([]record, error) {
	if err := s.CheckNewName(c.Name); err != nil {
		return nil, fmt.Errorf("tag: %w", err)
	}
	if c.Block.IsZero() || len(c.Message) > MaxMessage || !utf8.ValidString(c.Message) {
		return nil, fault.New(fault.InvalidValue, "", "a tag needs a block, and a message of at most %d bytes of UTF-8", MaxMessage)
	}
	if _, ok, err := s.Branch(c.Branch); err != nil {
		return nil, err
	} else if !ok {
		return nil, fault.New(fault.NoSuchBranch, "Register the branch first: aergo branch --register NAME", "tag %s: branch %s is not registered in the ledger's directory, and a tag needs a registered branch", c.Name, c.Branch.Short())
	}
	if err := Decide(s, Question{Account: op.Account, Right: RightTag, Branch: c.Branch}); err != nil {
		return nil, err
	}
	if t, ok, err := s.Tag(c.Name); err != nil {
		return nil, err
	} else if ok {
		return nil, fault.New(fault.StateConflict, "A tag never moves. Choose another name, or withdraw it: aergo tag -d "+c.Name, "tag %s exists already, at block %s", c.Name, t.Block.Short())
	}
	t := Tag{Name: c.Name, Block: c.Block, Branch: c.Branch, Tagger: op.Account, Message: c.Message, Time: op.Created}
	return []record{{keyTag(c.Name), t}}, nil
}

// DeleteTag withdraws a tag, and frees its name. It needs engine 2, and the right Tag on the tag's branch, or on main if that branch was
// deleted. The history of the directory keeps the tag.
type DeleteTag struct {
	Name  string      `cbor:"1,keyasint"`
	Block object.Hash `cbor:"2,keyasint"` // that the tag names, so that the operation cannot remove a later tag of the same name
}

func (DeleteTag) kind() OperationKind { return KindDeleteTag }

func (c DeleteTag) records(s State, op Operation) ([]record, error) {
	if err := s.needsEngine2("withdrawing a tag"); err != nil {
		return nil, err
	}
	t, ok, err := s.Tag(c.Name)
	if err != nil {
		return nil, err
	}
	if !ok || t.Block != c.Block {
		return nil, fault.New(fault.StateConflict, "To list the tags: aergo tag", "there is no tag %q at block %s", c.Name, c.Block.Short())
	}
	on, registered, err := s.Branch(t.Branch)
	if err == nil && !registered {
		on, _, err = s.BranchNamed(mainBranch)
	}
	if err == nil {
		err = Decide(s, Question{Account: op.Account, Right: RightTag, Branch: on.ID})
	}
	return []record{{keyTag(c.Name), nil}}, err
}

// needsEngine2 refuses what a program that knows only engine 1 would call invalid.
func (s State) needsEngine2(what string) error {
	engine, err := s.Engine()
	if err == nil && engine < 2 {
		err = fault.New(fault.NeedsEngine2, "An admin can upgrade the ledger: aergo migrate", "%s needs engine 2, and this ledger has engine 1", what)
	}
	return err
}

// CheckNewName checks the name of a new branch or tag. Capital letters need engine 2.
func (s State) CheckNewName(name string) error {
	if err := checkName(name); err != nil {
		return err
	}
	return s.checkCapitals(name)
}

func (s State) checkCapitals(name string) error {
	if name == unicode15.ToLower(name) {
		return nil
	}
	if err := s.needsEngine2("a capital letter in a name"); fault.Is(err, fault.NeedsEngine2) {
		return fault.New(fault.InvalidRefName, "Write "+unicode15.ToLower(name)+". "+fault.Of(err).Next, "%q is not a valid name: %v", name, err)
	} else if err != nil {
		return err
	}
	return nil
}
