package mergerequest

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Decider returns who has made a merge, or has asked a server for it.
func Decider(l *ledger.Ledger, b branch.Header, record branch.MergeRecord) (objectstore.Account, error) {
	if len(record.Request) == 0 {
		return b.Producer, nil
	}
	part, err := l.PartOf(b.Ledger)
	if err != nil {
		return "", err
	}
	directory, err := part.Directory.At(b.Directory)
	if err != nil {
		return "", err
	}
	return audit.AskedBy(directory, b, record)
}

// Actor returns who has done what an entry says. The entry of a merge that had to wait is signed by whoever notices the merge first.
func (r Report) Actor(e Entry) objectstore.Account {
	if e.Kind == Merged && r.Landing.Merger != "" {
		return r.Landing.Merger
	}
	return e.Author
}
