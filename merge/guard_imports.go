package merge

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The call of an import sets all columns of its rows, although its author has changed only some cells. If somebody corrects a price while
// the import waits for its producer, the import would write the old price back. The plan of a push merges these cells, but a request can
// reach its producer without a plan, as in a file, or long after one. Only its author can sign the merged change, so this file lets the
// producer refuse such a call.

// A waitingImport is a call of an import that has waited for its producer.
type waitingImport struct {
	guard  *Guard
	author author
	seen   branch.Number // the last block that its author had
	table  string        // contract.table
	prefix string        // of the state keys of that table
	adds   int           // the rows that it sends as new ones, and skips if their keys are taken

	cause   string // why accept has declined the call
	failure error  // of accept
}

// waitingImportOf returns nil unless the guard must check a transaction as the call of an import.
func (g *Guard) waitingImportOf(s *sqlcontract.Session, t sqlcontract.VerifiedTransaction, seen uint64) (*waitingImport, error) {
	h := t.Header()
	if !g.ChecksImports || seen == 0 || !verdict.MayBeImport(h) {
		return nil, nil
	}
	contract, err := tablerow.ContractIn(s, h.Contract)
	if err != nil || contract == nil {
		return nil, err
	}
	table := contract.Table(g.imported.Of(contract, h.Action))
	if table == nil {
		return nil, nil
	}
	prefix, err := tablerow.Prefix(contract.Name, table)
	if err != nil {
		return nil, err
	}
	if err := g.readSessionAuthors(s); err != nil {
		return nil, err
	}

	return &waitingImport{
		guard: g, author: authorOf(t.Raw(), h), seen: branch.Number(seen),
		table: contract.Name + "." + table.Name, prefix: string(prefix), adds: addedRows(t),
	}, nil
}

// addedRows counts the rows of a call of load_T that updates none. An import sends only rows that it has not found in the table. A person
// who calls the action with the usual gas limit may mean it to skip some.
func addedRows(t sqlcontract.VerifiedTransaction) int {
	update, _ := t.Arguments()["update"].(int64)
	if update != 0 || !verdict.HasImportGas(t.Header()) {
		return 0
	}
	text, _ := t.Arguments()["rows"].(string)
	var rows []json.RawMessage
	if json.Unmarshal([]byte(text), &rows) != nil { // it is no call of load_T, or the action fails on it
		return 0
	}
	return len(rows)
}

// accept is the check of Session.RunIf.
func (w *waitingImport) accept(written []sqlcontract.RowChange) string {
	w.cause, w.failure = w.collision(written)
	if w.cause != "" || w.failure != nil {
		return sqlcontract.Decline
	}
	return ""
}

// collision says how the changes of the call meet work that its author has not seen, or returns "".
func (w *waitingImport) collision(written []sqlcontract.RowChange) (string, error) {
	stored := 0
	for _, c := range written {
		if c.Derived() || !strings.HasPrefix(string(c.Key), w.prefix) {
			continue
		}
		stored++
		isChanged, err := w.isChangedByOthers(string(c.Key))
		if err != nil {
			return "", err
		}
		if isChanged {
			_, key, err := tablerow.SplitKey(c.Key)
			return fmt.Sprintf("somebody has changed the row %s of %s since the import was made", tablerow.KeyText(key), w.table), err
		}
	}
	if stored >= w.adds {
		return "", nil
	}

	isChanged, err := w.isChangedByOthers(w.prefix)
	if err != nil || !isChanged {
		return "", err
	}
	return fmt.Sprintf("somebody has given keys of its new rows to other rows of %s since the import was made", w.table), nil
}

// isChangedByOthers tells whether the author has not seen a change of a row. With w.prefix as its key, that is any row of the table.
func (w *waitingImport) isChangedByOthers(key string) (isChanged bool, err error) {
	g, isTable := w.guard, key == w.prefix
	if g.sessionAuthors.haveChanged(w.author, key, isTable) {
		return true, nil
	}
	history := g.past.History
	top, err := history.Number(g.past.Target)
	if err != nil || branch.Number(top) <= w.seen {
		return false, err
	}
	if g.blocks.Stored != nil {
		if err := g.blocks.Stored(); err != nil {
			return false, err
		}
	}

	visit := func(b branch.Block) (goOn bool, err error) {
		if b.Number <= w.seen {
			return false, nil
		}
		authors, err := g.authorsIn(b)
		if err != nil {
			return false, err
		}
		isChanged = authors.haveChanged(w.author, key, isTable)
		return !isChanged, nil
	}
	if isTable {
		err = history.Changed(g.blocks.Scan, g.past.Target, []byte(key), true, visit)
	} else {
		err = history.ChangedAfter(g.blocks.Scan, g.past.Target, []byte(key), w.seen, visit)
	}
	return isChanged, err
}

// An author stands for the clone in which a transaction has waited. The later transactions of that clone were made on its result.
type author string

// noClone is the author of a transaction that has not waited.
const noClone author = ""

// authorOf goes by the signing key, because all admins of a team can sign for one account. Only ordinary calls show whether they have waited.
func authorOf(t sqlcontract.Transaction, h sqlcontract.Header) author {
	isOrdinaryCall := h.Kind == sqlcontract.KindCall && !h.HasRowChanges()
	if isOrdinaryCall && !h.HasBasis() {
		return noClone
	}
	if key, _ := sign.SoleSigner(t.Seal); key != nil {
		return author(key)
	}
	return author(h.Account)
}

// rowAuthors has the state keys of the rows that each author has changed.
type rowAuthors map[author]map[string]bool

func (all rowAuthors) add(by author, changes []sqlcontract.RowChange) {
	if all[by] == nil {
		all[by] = map[string]bool{}
	}
	for _, c := range changes {
		all[by][string(c.Key)] = true
	}
}

// haveChanged tells whether any author except one has changed a row. With isPrefix, that is any row whose state key begins with key.
func (all rowAuthors) haveChanged(except author, key string, isPrefix bool) bool {
	for by, rows := range all {
		if by == except {
			continue
		}
		if rows[key] || isPrefix && hasKeyWithPrefix(rows, key) {
			return true
		}
	}
	return false
}

func hasKeyWithPrefix(rows map[string]bool, prefix string) bool {
	for key := range rows {
		if strings.HasPrefix(key, prefix) {
			return true
		}
	}
	return false
}

// importChecks is what a Guard keeps for the calls of imports.
type importChecks struct {
	imported       incoming.ImportedTables
	authorsRead    int // transactions of the session
	sessionAuthors rowAuthors
	blockAuthors   map[objectstore.Hash]rowAuthors
}

func newImportChecks() importChecks {
	return importChecks{imported: incoming.ImportedTables{}, sessionAuthors: rowAuthors{}, blockAuthors: map[objectstore.Hash]rowAuthors{}}
}

// readSessionAuthors reads the transactions that the session has recorded since the last call.
func (g *Guard) readSessionAuthors(s *sqlcontract.Session) error {
	for ; g.authorsRead < s.Len(); g.authorsRead++ {
		t := s.Transaction(g.authorsRead)
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return err
		}
		g.sessionAuthors.add(authorOf(t, h), s.Changes(g.authorsRead))
	}
	return nil
}

// authorsIn returns who has changed which rows in a block of the target. What a merge or a cherry-pick has brought has waited in no clone.
func (g *Guard) authorsIn(b branch.Block) (rowAuthors, error) {
	if authors, isKnown := g.blockAuthors[b.ID]; isKnown {
		return authors, nil
	}
	entries, err := history.ReadBlock(g.past.History, b)
	if err != nil {
		return nil, err
	}

	authors := rowAuthors{}
	for position, entry := range entries {
		h, err := sqlcontract.DecodeHeader(entry.Transaction.Data)
		if err != nil {
			return nil, err
		}
		changes, err := g.blocks.Changes(b.ID, position)
		if err != nil {
			return nil, err
		}
		by := noClone
		if b.MergeRecord.IsZero() {
			by = authorOf(entry.Transaction, h)
		}
		authors.add(by, changes)
	}
	g.blockAuthors[b.ID] = authors
	return authors, nil
}
