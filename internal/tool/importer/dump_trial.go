package importer

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The rows of a dump may break a translated rule: a check can be NOT VALID, and texts may sort otherwise than in the database's collation. Such a rule
// would stop a load halfway. So the rows first go into a temporary table that has the rules.

// errBroken means that a table cannot have some rules, or that a row of the dump breaks one.
var errBroken = errors.New("a rule does not hold")

// obeyedRules returns those rules of a table that all its rows obey, and notes the others as left out.
func (s *dumpSource) obeyedRules(ctx context.Context, t *Table, rules []rule) (obeyed []rule, err error) {
	restrictsRows := slices.ContainsFunc(rules, func(r rule) bool { return r.kind != defaultRule })
	if !restrictsRows || t.Rows == 0 {
		return rules, nil
	}
	if err := s.tryRules(ctx, t, rules); !errors.Is(err, errBroken) {
		return rules, err
	}

	for _, r := range rules {
		err := s.tryRules(ctx, t, append(obeyed, r))
		switch {
		case err == nil:
			obeyed = append(obeyed, r)
		case errors.Is(err, errBroken):
			s.omit(r.kind, r.name)
		default:
			return nil, err
		}
	}
	return obeyed, nil
}

// tryRules stores the rows of a table under some rules. It returns errBroken if that is refused.
func (s *dumpSource) tryRules(ctx context.Context, t *Table, rules []rule) (err error) {
	alone := *t
	alone.Foreign = nil
	rules = slices.Clone(rules)
	for i := range rules {
		rules[i].table = &alone
	}
	c, err := sqlcontract.Compile("trial", "DIALECT 2;"+alone.create(false, rules)+ruleStatements(rules))
	if err != nil {
		return errBroken
	}

	path := filepath.Join(s.temp.Path, "trial")
	db, err := sqlite.Open(path, sqlite.Options{NoPreupdate: true, CacheKiB: 16 << 10})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close(), os.Remove(path)) }()
	if err := createTrial(ctx, db, c); err != nil {
		return err
	}
	return s.insertTrial(ctx, db, t)
}

// createTrial makes the table and the indexes of a contract, in a database that computes as the ledger does.
func createTrial(ctx context.Context, db *sqlite.Conn, c *sqlcontract.Contract) error {
	db.SetProgress(100, func() bool { return ctx.Err() != nil })
	if err := sqlfunc.Add(db); err != nil {
		return err
	}
	if err := sqlvalue.Register(db); err != nil {
		return err
	}
	if err := pgvalue.Register(db, func() context.Context { return ctx }); err != nil {
		return err
	}
	if err := db.Exec("PRAGMA journal_mode=OFF; PRAGMA synchronous=OFF; BEGIN"); err != nil {
		return err
	}
	for _, o := range c.Schema {
		if err := db.Exec(o.SQL); err != nil {
			return trialError(ctx, err)
		}
	}
	return nil
}

func (s *dumpSource) insertTrial(ctx context.Context, db *sqlite.Conn, t *Table) (err error) {
	sql := "INSERT INTO " + aergosql.Name(t.Name) + " (" + aergosql.Names(names(t.Columns)...) + ") VALUES (?" + strings.Repeat(", ?", len(t.Columns)-1) + ")"
	insert, _, err := db.Prepare(sql)
	if err != nil {
		return trialError(ctx, err)
	}
	defer func() { _ = insert.Finalize() }() // it repeats the error of the last row

	stored := make([]any, len(t.Columns))
	return s.scan(t, func(_ int64, row []cell) (err error) {
		for i, v := range row {
			if stored[i], err = t.Columns[i].store(v); err != nil {
				return nil // a stated type cannot hold the value, for which Prepare refuses the file
			}
		}
		if err := insert.Run(stored...); err != nil {
			return trialError(ctx, err)
		}
		return nil
	})
}

// trialError tells a refusal from a failure of this machine.
func trialError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	switch sqlite.ErrorCode(err).Primary() {
	case sqlite.CodeFull, sqlite.CodeIOErr, sqlite.CodeNoMem, sqlite.CodeCantOpen, sqlite.CodeReadOnly:
		return err
	}
	return errBroken
}
