package proof

import (
	"time"

	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/objectstore"
)

// OpenWitness is the stamp.Opener for proofs of all versions.
func OpenWitness(data []byte, witness objectstore.Hash) (stamp.Record, error) {
	rep, _, err := openJudged(data, &witness, nil, time.Time{})
	return stamp.Record{Branch: rep.Branch, Time: rep.Time, Contract: rep.Contract, Table: rep.Table, Key: rep.Key, Present: rep.Kind == "row" && !rep.FromOrigin}, err
}
