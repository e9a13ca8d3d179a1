package proof

import (
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/objectstore"
)

// OpenWitness is the stamp.Opener for proofs of all versions.
func OpenWitness(data []byte, witness objectstore.Hash) (stamp.Record, error) {
	rep, err := VerifyRegistered(data, &witness)
	return stamp.Record{Branch: rep.Branch, Time: rep.Time, Contract: rep.Contract, Table: rep.Table, Key: rep.Key, Present: rep.Kind == "row" && !rep.FromOrigin}, err
}

// VerifyRegistered is Verify, but refuses a proof on an unregistered branch, which any writer can sign. It reports no stamps.
func VerifyRegistered(data []byte, ledger *objectstore.Hash) (Report, error) {
	rep, in, err := openJudged(data, ledger, nil, time.Time{})
	if err != nil {
		return Report{}, err
	}
	_, registered, err := in.head.State.Branch(rep.BranchID)
	if err == nil && !registered {
		return Report{}, fault.New(fault.InvalidProof, "", "the proof is of branch %q, which is not registered", rep.Branch)
	}
	return rep, err
}
