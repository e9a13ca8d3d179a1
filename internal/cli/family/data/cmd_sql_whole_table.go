package data

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
	"github.com/aergo-git/aergo-git/repo"
)

// confirmWholeWrites asks on a terminal before a statement deletes or updates all rows of a table on a shared main.
func (s sqlRun) confirmWholeWrites(ctx context.Context, t sqlsession.Target, st sqlsession.Statement) error {
	if st.Kind != sqlsession.Write || !s.a.CanAsk() || !s.writesSharedMain(t.Repository) {
		return nil
	}

	question := ""
	for _, write := range sqltype.WholeWrites(st.Text) {
		table := aergosql.Name(write.Table.Name)
		if write.Table.Schema != "" {
			table = aergosql.Name(write.Table.Schema) + "." + table
		}
		count, err := s.countRows(ctx, t, table)
		if err != nil {
			return err
		}
		verb := "updates"
		if write.Deletes {
			verb = "deletes"
		}
		if count > 0 {
			question += fmt.Sprintf("Without WHERE, this %s every row of %s (%s) on main, for everybody. ", verb, human.Clean(table), human.Plural(count, "row"))
		}
	}

	if question == "" {
		return nil
	}
	if s.IsInteractive() {
		return s.Confirm(question + "Continue?")
	}
	return s.a.Confirm(question+"Continue?", "")
}

// writesSharedMain reports whether statements go to main, and others get them without a push: a host has the ledger, or a server runs here.
func (s sqlRun) writesSharedMain(r *repo.Repository) bool {
	isMain := s.At == "" && cmp.Or(s.Branch, r.Ledger().Current()) == string(branch.Main)
	isShared := places.Hosted(s.a) || s.a.Forwarded != nil
	return isMain && isShared && s.a.Request == nil
}

// countRows returns the number of rows that the session sees in a table.
func (s sqlRun) countRows(ctx context.Context, t sqlsession.Target, table string) (int, error) {
	rows, err := s.Session.Inspect(ctx, t, "SELECT count(*) FROM "+table)
	if err != nil {
		return 0, err
	}
	var count int64
	if rows.Next() {
		err = rows.Scan(&count)
	}
	return int(count), errors.Join(err, rows.Err(), rows.Close())
}
