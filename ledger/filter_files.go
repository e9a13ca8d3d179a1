package ledger

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// ShowsFile reports whether a visible cell names a file: a cell into which its uploader has written it, or one of the same contract at
// main's head.
//
// Knowing the hash of a file must not be enough to get it. So another row counts only if no ad-hoc statement of the reader can have
// put the name there.
func (f *Filter) ShowsFile(name objectstore.Hash) (bool, error) {
	if f == nil {
		return true, nil
	}
	s := fileSearch{Filter: f, name: name, rows: map[string]bool{}, contracts: map[string]bool{}}
	blocks, err := f.ledger.FileBlocks(name)
	for i := 0; i < len(blocks) && err == nil; i++ {
		err = s.inBlock(blocks[i])
	}
	if err == nil {
		err = s.atHead()
	}
	if errors.Is(err, errFound) {
		return true, nil
	}
	return false, err
}

// fileSearch is one run of ShowsFile. Its methods return errFound at the first visible cell.
type fileSearch struct {
	*Filter
	name      objectstore.Hash
	rows      map[string]bool // state keys of the rows that got the file from an argument
	contracts map[string]bool // of these rows
}

func (s fileSearch) isIn(key, value []byte) bool {
	return len(value) > 0 && (slices.Contains(sqlcontract.NamesIn(key), s.name) || slices.Contains(sqlcontract.NamesIn(value), s.name))
}

func (s fileSearch) inRow(contract string, t *sqlcontract.Table, key, value []byte) error {
	value, err := s.Value(contract, t, key, value)
	if err == nil && s.isIn(key, value) {
		return errFound
	}
	return err
}

func (s fileSearch) inBlock(id objectstore.Hash) error {
	readable, err1 := s.ledger.sees(id)
	shallow, err2 := s.ledger.history.Shallow(id)
	if err := errors.Join(err1, err2); err != nil || !readable || shallow {
		return err
	}
	b, err := s.ledger.history.Read(id)
	if err != nil {
		return err
	}
	tree, err := s.ledger.ContractStates().Tree(b)
	if err != nil {
		return err
	}
	defer tree.Close()
	txs, _, err1 := s.ledger.unfiltered().RecentBodies(b)
	changes, layouts, err2 := s.ledger.unfiltered().RecentLayouts(tree, b)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	for position, t := range txs {
		if !t.Raw.Erased() {
			given, err := t.Raw.Files()
			if err != nil {
				return err
			}
			if !slices.ContainsFunc(given, func(f sqlcontract.File) bool { return f.Name == s.name }) {
				continue
			}
		}
		if err := s.inChanges(layouts, position, changes[position]); err != nil {
			return err
		}
	}
	return nil
}

func (s fileSearch) inChanges(l Layouts, position int, changes []sqlcontract.RowChange) error {
	for _, c := range changes {
		if c.Derived() || !s.isIn(c.Key, c.New) {
			continue
		}
		contract, table, _, err := sqlcontract.RowKey(c.Key)
		if err != nil {
			return err
		}
		s.rows[string(c.Key)], s.contracts[contract] = true, true
		_, t, err := l.Tables(contract, table, position)
		if err == nil {
			err = s.inRow(contract, t, c.Key, c.New)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s fileSearch) atHead() error {
	all := s.ledger.unfiltered()
	head, err := all.blockOf(string(branch.Main))
	if err != nil {
		return err
	}
	readable, err1 := s.ledger.sees(head.ID)
	partial, err2 := all.Partial()
	if err := errors.Join(err1, err2); err != nil || !readable {
		return err
	}
	unknown := partial && len(s.contracts) == 0 // the block that wrote the file is not here
	wanted := func(contract string) bool { return unknown || s.contracts[contract] }
	return all.eachFileRow(head.State, wanted, func(row fileRow) error {
		forgeable := len(row.contract.Writers) > 0 || row.owner == s.access.Account()
		if !s.isIn(row.key, row.value) || forgeable && !s.rows[string(row.key)] {
			return nil
		}
		return s.inRow(row.contract.Name, row.table, row.key, row.value)
	})
}
