package web

import (
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/council"
	"github.com/aergo-git/aergo-git/internal/record"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Producers says how several producers make the blocks of a branch.
type Producers struct {
	Branch string     `json:"branch"`
	Number uint64     `json:"number"` // of the newest block
	Signed int        `json:"signed"` // so many have signed that it is final; 0: they have yet to make their first one
	Each   []Producer `json:"producers"`
	Silent []string   `json:"silent"` // not heard for a while by this server
}

// Producer is one of them.
type Producer struct {
	Account string `json:"account"`
	Signed  bool   `json:"signed"`           // that the newest block is final
	Silent  bool   `json:"silent"`           // see Producers
	Number  uint64 `json:"number,omitempty"` // of his newest block, if it is one of the last lookBack of the branch
	Time    string `json:"time,omitempty"`
}

// lookBack is among how many blocks the page looks for the last one of each producer.
const lookBack = 100

// producers returns nil for a branch with one producer.
func (v *visit) producers(b ledger.Branch) (*Producers, error) {
	t, err := v.repo.Node(nil).Together(b.ID)
	if err != nil || t == nil {
		return nil, err
	}
	p := &Producers{Branch: b.Name, Number: b.Number, Signed: len(t.Signed), Silent: record.Accounts(t.Silent)}
	for _, a := range t.Members {
		p.Each = append(p.Each, Producer{Account: string(a), Signed: slices.Contains(t.Signed, a), Silent: slices.Contains(t.Silent, a)})
	}
	looked := 0
	for made, err := range v.History().Walk(true, b.Head) {
		if err != nil {
			return nil, err
		}
		i := slices.IndexFunc(p.Each, func(e Producer) bool { return e.Account == string(made.Producer) && e.Time == "" })
		if i >= 0 && made.Together(b.ID) {
			p.Each[i].Number, p.Each[i].Time = uint64(made.Number), record.Time(time.UnixMilli(made.Time))
		}
		if looked++; looked == lookBack {
			break
		}
	}
	return p, nil
}

// Final tells whether several producers have agreed on a block for ever.
func (v *visit) Final(block string) (bool, error) {
	if block == "" {
		return false, nil // the page says that there is no such call
	}
	id, err := objectstore.ParseHash(block)
	if err != nil {
		return false, err
	}
	return council.FinalAnywhere(v.Ledger, id)
}
