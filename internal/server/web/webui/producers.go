package webui

import (
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Producers says how a validator set makes the blocks of a branch.
type Producers struct {
	Branch string     `json:"branch"`
	Number uint64     `json:"number"` // of the newest block
	Signed int        `json:"signed"` // producers that signed it as final; 0: they have made no block yet
	Each   []Producer `json:"producers"`
	Silent []string   `json:"silent"` // not heard for a while by this server
}

// Producer is one of the producers of a branch.
type Producer struct {
	Account string `json:"account"`
	Signed  bool   `json:"signed"`           // has signed the newest block as final
	Silent  bool   `json:"silent"`           // see Producers
	Missed  int    `json:"missed"`           // how many more rounds it has recently missed than led
	Number  uint64 `json:"number,omitempty"` // of this producer's newest block, if it is among the last lookBack blocks
	Time    string `json:"time,omitempty"`
}

// lookBack is how many blocks the page searches for the newest block of each producer.
const lookBack = 100

// producers returns nil for a branch with one producer.
func (v *visit) producers(b ledger.Branch) (*Producers, error) {
	t, err := v.repo.Node(nil).ValidatorStatus(b.ID)
	if err != nil || t == nil {
		return nil, err
	}
	p := &Producers{Branch: b.Name, Number: b.Number, Signed: len(t.Signed), Silent: jsonview.Accounts(t.Silent)}
	for i, a := range t.Members {
		p.Each = append(p.Each, Producer{Account: string(a), Signed: slices.Contains(t.Signed, a), Silent: slices.Contains(t.Silent, a), Missed: t.Missed[i]})
	}
	looked := 0
	for made, err := range v.History().Walk(true, b.Head) {
		if err != nil {
			return nil, err
		}
		i := slices.IndexFunc(p.Each, func(e Producer) bool { return e.Account == string(made.Producer) && e.Time == "" })
		if i >= 0 && made.Together(b.ID) {
			p.Each[i].Number, p.Each[i].Time = uint64(made.Number), jsonview.Time(time.UnixMilli(made.Time))
		}
		if looked++; looked == lookBack {
			break
		}
	}
	return p, nil
}

// Final tells whether a quorum of producers has made a block final.
func (v *visit) Final(block string) (bool, error) {
	if block == "" {
		return false, nil // the page says that there is no such call
	}
	id, err := objectstore.ParseHash(block)
	if err != nil {
		return false, err
	}
	return validatorset.FinalAnywhere(v.Ledger, id)
}
