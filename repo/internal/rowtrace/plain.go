package rowtrace

import (
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// ClaimOfPlain is Trace.Claim for the writes of SQL to a plain database, which have led to some encoded row changes.
func ClaimOfPlain(database string, writes []plaindb.KeyWrite, rows []byte) (claims.Rows, error) {
	if len(writes) == 0 {
		return nil, nil
	}
	tables, err := rowset.Decode(rows)
	if err != nil {
		return nil, err
	}
	f, err := newFollower(database)
	if err != nil {
		return nil, err
	}

	isWritten := map[string]bool{}
	for _, w := range writes {
		if previous := f.byKey[string(w.NewKey)]; w.OldKey == nil && previous != nil {
			return nil, nil // SQLite gives the rowid of a deleted row to the next one, so the two need not be one row
		}
		f.add(sqlcontract.RowWrite{OldKey: w.OldKey, NewKey: w.NewKey, Depth: w.Depth}, true)
		isWritten[string(w.OldKey)], isWritten[string(w.NewKey)] = true, true
	}

	var net []rowset.Change
	for _, table := range tables {
		net = append(net, table.Rows...)
	}
	for _, c := range net {
		if !isWritten[string(c.Key)] { // the hook does not report SQLite's own tables
			f.addChange(c)
		}
	}
	return f.claim(net), nil
}
