package witness

import (
	_ "embed"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/builtin"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/ledger/stampbook"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// The sources are compared with the deployed contracts, so they can never change.
var (
	//go:embed stamps.sql
	stampsSource string
	//go:embed witness.sql
	witnessSource string
)

// The actions that a schedule and a reporter call.
const (
	StoreAction  = stampbook.Contract + ".store"
	RecordAction = stamp.WitnessContract + ".record"
)

// Stamps returns the contract that stores the stamps of a branch.
func Stamps(on string) repo.Deploy {
	return repo.Deploy{Branch: on, Contract: stampbook.Contract, Source: stampsSource}
}

// Records returns the contract that makes a ledger a witness of others.
func Records() repo.Deploy {
	return repo.Deploy{Branch: stamp.WitnessBranch, Contract: stamp.WitnessContract, Source: witnessSource}
}

// Deployed reports whether a ledger has one of these contracts. It fails if another contract has the name.
func Deployed(l *ledger.Ledger, d repo.Deploy) (bool, error) {
	c, err := l.ActiveContract(d.Branch, d.Contract)
	if fault.Is(err, fault.NotDeployed) {
		return false, nil
	} else if err == nil && !builtin.Same(c.Source, d.Source) {
		err = fault.New(fault.StateConflict, "", "stamps need the contract name %s in ledger %s, and another contract has it", d.Contract, l.ID().Short())
	}
	return err == nil, err
}

// Store returns the call that stores a stamp.
func Store(on string, s stamp.Stamp) (repo.Call, error) {
	data, err := s.Encode()
	if err != nil {
		return repo.Call{}, fault.New(fault.InvalidStamp, "", "the stamp cannot be stored: %w", err)
	}
	return repo.Call{Branch: on, Contract: stampbook.Contract, Action: "store", Args: map[string]any{"number": int64(s.Number), "stamp": data}}, nil
}

// Admit returns the call with which a witness lets an account record the heads of a ledger.
func Admit(of objectstore.Hash, reporter objectstore.Account) repo.Call {
	return witnessCall("admit", map[string]any{"ledger": of.String(), "account": string(reporter)})
}

func record(h stamp.Head) repo.Call {
	return witnessCall("record", map[string]any{"ledger": h.Ledger.String(), "branch": h.Branch.String(), "number": int64(h.Number), "block": h.Block.String()})
}

func witnessCall(action string, args map[string]any) repo.Call {
	return repo.Call{Branch: stamp.WitnessBranch, Contract: stamp.WitnessContract, Action: action, Args: args}
}
