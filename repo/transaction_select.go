package repo

import (
	"context"
	"errors"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/rowkeys"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// FOR UPDATE and the other locking clauses of a SELECT are not signed. The transaction takes their locks before the statement runs.

// selectedRows are rows that a locking clause has locked, with the state in which the client has seen them.
type selectedRows struct {
	state    objectstore.Hash
	contract string
	keys     []string
	before   *selectedRows // a list that copies of a transaction share
}

// checkSelected fails (AG0444) if a writer that takes no locks has changed such a row. The client may have computed a write from it.
func (t *Transaction) checkSelected(r *Repository) error {
	if t.selected == nil {
		return nil
	}
	head, _, err := t.head(r)
	for s := t.selected; s != nil && err == nil; s = s.before {
		err = checkSameRows(r.ledger, s.state, head.State, s.contract, s.keys)
	}
	return err
}

// errRowsUnknown means that only the locks of whole contracts can serve a locking clause.
var errRowsUnknown = errors.New("the rows of the SELECT cannot be determined")

// lockSelected takes the locks for the locking clauses of a statement, and returns the statement without them.
func (t *Transaction) lockSelected(ctx context.Context, r *Repository, sql string, args []any) (string, error) {
	l := sqltype.LockingOf(sql)
	for _, s := range l.Selects {
		err := errRowsUnknown
		if t.locksRows() && !s.IsComputed {
			err = t.lockRowsOf(ctx, r, &selection{Locking: l, LockingSelect: s, args: args})
		}
		if errors.Is(err, errRowsUnknown) {
			err = t.lockContractsOf(ctx, r, l.SQL, s)
		}
		if err != nil {
			return "", err
		}
	}
	return l.Restricted(), nil
}

// skipTimeout is how long SKIP LOCKED waits for the lock of a contract. Without a wait, each commit would make a queue look empty.
const skipTimeout = 100 * time.Millisecond

// lockContractsOf locks the contracts of a statement, and so all rows of its SELECT.
func (t *Transaction) lockContractsOf(ctx context.Context, r *Repository, sql string, s *sqltype.LockingSelect) error {
	contracts := slices.DeleteFunc(r.ledger.Engine().ContractsIn(t.state, sql), func(name string) bool { return t.authorize(name) != nil })
	switch {
	case s.Wait == sqltype.NoWait:
		ctx = txlock.WithTimeout(ctx, time.Nanosecond)
	case s.Wait == sqltype.SkipLocked && (t.locksRows() || s.IsComputed || s.Tables == nil):
		return fault.New(fault.InvalidQuery, "Select the rows from the tables themselves.",
			"SKIP LOCKED needs a SELECT of tables of a contract, without views, grouping, subqueries in FROM or references to an outer query")
	case s.Wait == sqltype.SkipLocked:
		ctx = txlock.WithTimeout(ctx, skipTimeout)
	}

	err := t.lockExplicitly(ctx, r, contracts)
	if s.Wait == sqltype.SkipLocked && fault.Is(err, fault.LockTimeout) {
		s.Empty()
		return nil
	}
	return err
}

// A selection is the work on one locking SELECT.
type selection struct {
	sqltype.Locking
	*sqltype.LockingSelect
	args []any

	tables  []selectedTable
	columns []string // the primary keys of tables, one after another

	// The result of the last try:
	taken, skipped [][]any // values of columns
	claims         map[string][]txlock.Claim
}

type selectedTable struct {
	*sqlcontract.Table
	contract string
	keys     rowkeys.Keys
	strength sqltype.LockStrength
}

// lockRowsOf locks the rows of a SELECT, and restricts it to them.
func (t *Transaction) lockRowsOf(ctx context.Context, r *Repository, s *selection) error {
	if err := t.findTables(ctx, r, s); err != nil || len(s.tables) == 0 {
		return err
	}
	wanted, err := t.rowsWanted(ctx, r, s)
	if err != nil {
		return err
	}

	mark := t.owner.Claims()
	err = t.untilCurrent(r, s.tables[0].contract, func(ranOn objectstore.Hash) (isCurrent bool, err error) {
		if s.Wait != sqltype.Wait { // such a SELECT has no place in a queue to lose
			t.owner.Rewind(mark)
		}
		if err := t.claimRows(ctx, r, s, wanted); err != nil {
			return false, err
		}
		for _, table := range s.tables {
			locksOnlyValues := table.strength == sqltype.ForKeyShare
			if isCurrent, err := t.isCurrent(r, ranOn, table.keys, s.claims[table.contract], locksOnlyValues); !isCurrent {
				return false, err
			}
		}
		return true, nil
	})
	if err != nil {
		return err
	}

	t.claims = t.owner.Claims()
	for contract, claims := range s.claims {
		t.selected = &selectedRows{t.state, contract, rowkeys.RowsOf(claims), t.selected}
	}
	if wanted < math.MaxInt64 {
		s.Restrict(s.columns, s.taken, false)
	} else if len(s.skipped) > 0 {
		s.Restrict(s.columns, s.skipped, true)
	}
	return nil
}

// findTables joins the contracts of the tables that a SELECT locks. It passes over those that the client cannot write, and those that are
// locked whole.
func (t *Transaction) findTables(ctx context.Context, r *Repository, s *selection) error {
	for _, locked := range s.Tables {
		name := aergosql.Name(locked.Name)
		if locked.Schema != "" {
			name = aergosql.Name(locked.Schema) + "." + name
		}
		found := r.ledger.Engine().ContractsIn(t.state, "SELECT 1 FROM "+name)
		if len(found) == 0 || t.authorize(found[0]) != nil || slices.Contains(t.locked, found[0]) {
			continue
		}

		if err := t.join(ctx, r, found[0]); err != nil {
			return err
		}
		contract, err := r.ledger.Engine().ContractAt(t.state, found[0])
		if err != nil {
			return err
		}
		table := contract.Table(locked.Name)
		if table == nil || contract.Plain() != nil {
			return errRowsUnknown
		}

		keys := r.rowKeys.Of(t.keyOf(contract.Name), contract)
		s.tables = append(s.tables, selectedTable{table, contract.Name, keys, locked.Strength})
		for _, column := range table.KeyNames() {
			s.columns = append(s.columns, aergosql.Name(locked.Alias)+"."+aergosql.Name(column))
		}
	}
	return nil
}

// rowsWanted returns how many rows a SELECT locks at most. As in PostgreSQL, that includes those which its OFFSET passes over.
func (t *Transaction) rowsWanted(ctx context.Context, r *Repository, s *selection) (wanted int64, err error) {
	if !s.IsLimited() {
		return math.MaxInt64, nil
	}
	isUnlimited := false
	err = t.eachRowOf(ctx, r, s.LimitQuery(s.LockingSelect), s.args, func(row []any) error {
		for _, value := range row {
			n, isNumber := value.(int64)
			isUnlimited = isUnlimited || !isNumber || n < 0 || n > maxRowLocks
			wanted += n
		}
		return nil
	})
	if isUnlimited {
		return math.MaxInt64, err
	}
	return wanted, err
}

// spareRows is how many more rows than it wants SKIP LOCKED asks for at first.
const spareRows = 64

// claimRows locks the first rows of a SELECT.
func (t *Transaction) claimRows(ctx context.Context, r *Repository, s *selection, wanted int64) error {
	limit := min(wanted, maxRowLocks+1)
	if s.Wait == sqltype.SkipLocked {
		limit += spareRows
	}

	for ; ; limit *= 8 {
		var candidates [][]any
		err := t.eachRowOf(ctx, r, s.KeyQuery(s.LockingSelect, s.columns, limit), s.args, func(row []any) error {
			candidates = append(candidates, row[len(row)-len(s.columns):])
			return nil
		})
		if err != nil {
			return err
		}
		if len(candidates) > maxRowLocks {
			return errRowsUnknown
		}

		s.taken, s.skipped, s.claims = nil, nil, map[string][]txlock.Claim{}
		for _, row := range candidates {
			if int64(len(s.taken)) == wanted {
				break
			}
			if err := t.claimRow(ctx, s, row); err != nil {
				return err
			}
		}
		if int64(len(s.taken)) == wanted || int64(len(candidates)) < limit {
			return nil
		}
	}
}

// claimRow locks the rows of the tables that make up one row of a SELECT, or notes that it is skipped.
func (t *Transaction) claimRow(ctx context.Context, s *selection, row []any) error {
	var claims []txlock.Claim
	rest := row
	for _, table := range s.tables {
		ofTable, err := table.keys.ClaimsOfRow(table.Table, rest[:len(table.Key)], table.strength)
		if err != nil {
			return err
		}
		claims, rest = append(claims, ofTable...), rest[len(table.Key):]
	}

	switch {
	case t.owner.TryClaims(claims):
	case s.Wait == sqltype.SkipLocked:
		s.skipped = append(s.skipped, row)
		return nil
	case s.Wait == sqltype.NoWait:
		return fault.New(fault.LockTimeout, "Try again when the other transaction has ended.", "could not obtain lock on row in relation %q", s.tables[0].Name)
	default:
		if err := t.owner.Claim(ctx, claims); err != nil {
			return err
		}
	}

	s.taken = append(s.taken, row)
	for _, c := range claims {
		s.claims[c.Contract] = append(s.claims[c.Contract], c)
	}
	return nil
}

// eachRowOf runs an excerpt of a statement with the statement's arguments. If the excerpt is not valid alone, the error is errRowsUnknown,
// and the statement itself reports its mistakes.
func (t *Transaction) eachRowOf(ctx context.Context, r *Repository, x sqltype.Excerpt, args []any, fn func(row []any) error) error {
	var own []any
	for _, param := range x.Params {
		value, ok := argumentFor(param, args)
		if !ok {
			return errRowsUnknown
		}
		own = append(own, value)
	}

	rows, err := t.read(ctx, r, x.SQL, own)
	if fault.Is(err, fault.InvalidQuery) || fault.Is(err, fault.NoSuchEntry) {
		return errRowsUnknown
	}
	if err != nil {
		return err
	}
	for err == nil && rows.Next() {
		err = fn(rows.Values())
	}
	return errors.Join(err, rows.Err(), rows.Close())
}

func argumentFor(param sqltype.Parameter, args []any) (value any, ok bool) {
	for _, arg := range args {
		if named, isNamed := arg.(sqlcontract.Named); isNamed && named.Name == param.Name {
			return named.Value, true
		}
	}

	number := param.Number
	if n, err := strconv.Atoi(param.Name); err == nil {
		number = n
	}
	if number < 1 || number > len(args) {
		return nil, false
	}
	_, isNamed := args[number-1].(sqlcontract.Named)
	return args[number-1], !isNamed
}
