package dd

import (
	"maps"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// OpenContract lets anybody call the PUBLIC actions of a contract on main, or ends that. It needs engine 2, and the right Admin on
// everything. Main must have a price, because keys are free.
type OpenContract struct {
	Contract string `cbor:"1,keyasint"`
	// Owner is the contract's owner, so that no other contract of that name is opened. An empty Owner closes the contract.
	Owner object.Account `cbor:"2,keyasint,omitempty"`
}

func (OpenContract) kind() OperationKind { return KindOpen }

// openContracts has the owners of the open contracts, by name.
type openContracts = map[string]object.Account

func keyOpen() []any { return []any{"open"} }

func (c OpenContract) records(s State, op Operation) ([]record, error) {
	if err := s.needsEngine2("opening a contract to anybody"); err != nil {
		return nil, err
	}
	if err := Decide(s, Question{Account: op.Account, Right: RightAdmin, Name: "*"}); err != nil {
		return nil, err
	}
	if !contractName.MatchString(c.Contract) {
		return nil, fault.New(fault.InvalidValue, "", "%q is not the name of a contract", c.Contract)
	}
	open, err := s.OpenContracts()
	if err != nil {
		return nil, err
	}
	if c.Owner == "" {
		err = c.closeIn(open)
	} else {
		err = c.openIn(open, s)
	}
	if len(open) == 0 {
		return []record{{keyOpen(), nil}}, err
	}
	return []record{{keyOpen(), open}}, err
}

func (c OpenContract) closeIn(open openContracts) error {
	if open[c.Contract] == "" {
		return fault.New(fault.NoChange, "", "contract %s is not open to anybody", c.Contract)
	}
	delete(open, c.Contract)
	return nil
}

func (c OpenContract) openIn(open openContracts, s State) error {
	if err := checkAccount("owner", c.Owner); err != nil {
		return fault.Mark(err, fault.InvalidValue, "")
	}
	if err := c.checkHasPrice(s); err != nil {
		return err
	}
	switch {
	case open[c.Contract] == c.Owner:
		return fault.New(fault.NoChange, "", "contract %s is open to anybody already", c.Contract)
	case open[c.Contract] == "" && len(open) == maxOpenContracts:
		return fault.New(fault.InvalidValue, "Close another contract first.", "at most %d contracts can be open", maxOpenContracts)
	}
	open[c.Contract] = c.Owner
	return nil
}

func (c OpenContract) checkHasPrice(s State) error {
	main, _, err := s.BranchNamed(mainBranch)
	if err != nil || main.Price != nil {
		return err
	}
	what := "contract " + c.Contract
	if c == OpenDeploys() {
		what = "deploys"
	}
	return fault.New(fault.StrangerRefused, "Deploy the template coin, and set a price: aergo branch price main 1",
		"%s cannot be opened while main has no price, because anybody could fill the ledger for free", what)
}

// OpenContracts returns a new map with the owners of the contracts that are open to anybody, by name.
func (s State) OpenContracts() (map[string]object.Account, error) {
	stored, _, err := get[openContracts](s, keyOpen())
	open := openContracts{}
	maps.Copy(open, stored)
	return open, err
}

// IsOpen reports whether the contract of an owner is open to anybody. Personal contracts are open as long as deploys are.
func (s State) IsOpen(contract string, owner object.Account) (bool, error) {
	isListed, err := s.isListedAsOpen(contract, owner)
	if err != nil || isListed || !personal.IsOf(contract, owner) {
		return isListed, err
	}
	return s.HasOpenDeploys()
}

func (s State) isListedAsOpen(contract string, owner object.Account) (bool, error) {
	open, _, err := get[openContracts](s, keyOpen())
	return owner != "" && open[contract] == owner, err
}

// hasOpenContracts reads no record in a ledger that never had a price.
func (s State) hasOpenContracts() (bool, error) {
	if s.ledger.Coin == "" {
		return false, nil
	}
	return s.hasRecord(keyOpen())
}

// IsStranger reports whether a branch has open contracts, and an account lacks the right Call there.
func (s State) IsStranger(a object.Account, branch object.Hash) (bool, error) {
	if open, err := s.hasOpenContracts(); !open || err != nil {
		return false, err
	}
	main, _, err := s.BranchNamed(mainBranch)
	if err != nil || main.ID != branch {
		return false, err
	}
	calls, err := s.calls(a, target{main.Name, &main})
	return !calls, err
}

// TakesCallsOf reports whether an account can send some calls even if it is no member: it is a caller, or a contract is open.
func (s State) TakesCallsOf(a object.Account) (bool, error) {
	if open, err := s.hasOpenContracts(); open || err != nil {
		return open, err
	}
	return s.IsCaller(a)
}

// Strangers stands for all strangers together, see [State.ShareOf].
const Strangers object.Account = "strangers"

// ShareOf returns whose share of a queue or quota the transactions of an account use on a branch. That is the account itself, or
// Strangers: keys are free, so all strangers count as one sender.
func (s State) ShareOf(a object.Account, branch object.Hash) (object.Account, error) {
	stranger, err := s.IsStranger(a, branch)
	if stranger {
		return Strangers, err
	}
	return a, err
}
