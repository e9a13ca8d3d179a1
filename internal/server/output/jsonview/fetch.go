package jsonview

import (
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// Fetched is the result of a clone or a fetch.
type Fetched struct {
	Ledger       string          `json:"ledger"`
	Branches     []FetchedBranch `json:"branches"`
	Blocks       int             `json:"blocks"`
	Transactions int             `json:"transactions"`
	Executed     int             `json:"executed"`              // transactions that were executed again
	WithoutEVM   int             `json:"without_evm,omitempty"` // blocks that were not, because this machine lacks their EVM module
	Unexecuted   int             `json:"unexecuted,omitempty"`  // blocks that were only in part, because of an erasure
	WithoutGas   int             `json:"without_gas,omitempty"` // blocks whose gas was not recomputed, because the program has another SQLite
	Pruned       []string        `json:"pruned,omitempty"`      // branches that --prune has deleted
}

// FetchedBranch is a branch that the other replica has.
type FetchedBranch struct {
	Name    string `json:"name"`
	New     bool   `json:"new"`
	Before  string `json:"before"` // head, "" if the branch is new
	Head    string `json:"head"`
	Blocks  int    `json:"blocks"`
	Refused *Error `json:"refused,omitempty"` // why the head did not move
	Left    *Left  `json:"left,omitempty"`
}

// Left describes the blocks that a branch has dropped in favour of another producer's blocks.
type Left struct {
	From     uint64 `json:"from"` // number of the first block
	To       uint64 `json:"to"`
	Head     string `json:"head"`     // the last block
	Producer string `json:"producer"` // who makes the blocks now
	Calls    int    `json:"calls"`    // of these blocks, stored here as requests
	Lost     int    `json:"lost"`     // calls and merges that cannot run again as they were signed
	Unread   int    `json:"unread"`   // blocks of which only the header is here
}

// FetchedOf makes a Fetched.
func FetchedOf(ledger objectstore.Hash, did repo.Fetched) Fetched {
	j := Fetched{ID(ledger), []FetchedBranch{}, did.Blocks, did.Transactions, did.Executed, did.WithoutEVM, did.Unexecuted, did.WithoutGas, did.Pruned}
	for _, b := range did.Branches {
		is := FetchedBranch{Name: b.Name, New: b.New, Before: ID(b.Before), Head: ID(b.Head), Blocks: b.Blocks, Refused: Problem(b.Refused)}
		if l := b.Left; l != nil {
			is.Left = &Left{l.From, l.To, ID(l.Head), string(l.Producer), l.Calls, l.Lost, l.Unread}
		}
		j.Branches = append(j.Branches, is)
	}
	return j
}
