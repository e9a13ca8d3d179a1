package repo

import (
	"context"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/compatmode"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// queryOpener opens one query, which may read the given history.
type queryOpener func(context.Context, sqlcontract.Past) (*sqlcontract.Rows, error)

// openQuery opens a query so that those written for release 1.0 keep working on engine 1.
func openQuery(ctx context.Context, l *ledger.Ledger, past sqlcontract.Past, open queryOpener) (*sqlcontract.Rows, error) {
	firstRelease, err := compatmode.Applies(ctx, l)
	if err != nil {
		return nil, err
	}
	if firstRelease {
		rows, err := open(sqltype.WithoutBinding(ctx), withoutMessages(past))
		if !fault.Is(err, fault.InvalidQuery) { // otherwise it may use syntax or columns that came later
			return rows, err
		}
	}

	rows, refusal := open(ctx, past)
	if !isAmbiguous(refusal) {
		return rows, refusal
	}
	engine, err := l.CurrentEngine()
	if err != nil {
		return nil, err
	}
	if engine > 1 {
		return nil, refusal
	}

	rows, err = open(ctx, withoutMessages(past))
	if fault.Is(err, fault.InvalidQuery) {
		return nil, refusal
	}
	return rows, err
}

// isAmbiguous reports whether SQLite has refused a query because several of its tables have a column of one name.
func isAmbiguous(err error) bool {
	return fault.Is(err, fault.InvalidQuery) && strings.Contains(err.Error(), "ambiguous column name")
}

// withoutMessages returns a history whose log() and txs() have the columns of release 1.0: those before message.
func withoutMessages(past sqlcontract.Past) sqlcontract.Past {
	if load := past.Load; load != nil {
		past.Load = func() sqlcontract.Past { return withoutMessages(load()) }
	}

	past.Functions = slices.Clone(past.Functions)
	for i, f := range past.Functions {
		if f.Schema == "" && (f.Name == "log" || f.Name == "txs") {
			end := slices.IndexFunc(f.Columns, func(c sqlcontract.Param) bool { return c.Name == "message" })
			past.Functions[i].Columns = f.Columns[:end]
		}
	}
	return past
}
