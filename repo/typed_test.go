package repo_test

import (
	"fmt"

	"github.com/aergo-git/aergo-git/repo"
)

// typed runs a statement as somebody types it, and gives the rows that it returns.
func (s *story) typed(branch, sql string, args ...any) string {
	s.Helper()
	call, err := s.Typed(ctx, branch, sql, args...)
	if err != nil {
		s.Fatalf("%s: %v", sql, err)
	}
	res, err := s.Call(ctx, s.key, call)
	if err != nil {
		return code(err)
	}
	return fmt.Sprint(res.Receipt.Rows)
}

// in runs a statement in a transaction.
func (s *story) in(t *repo.Transaction, sql string, args ...any) string {
	s.Helper()
	rows, err := t.Query(ctx, s.Repository, sql, args...)
	if err != nil {
		return code(err)
	}
	defer rows.Close()
	var all [][]any
	for rows.Next() {
		all = append(all, rows.Values())
	}
	if rows.Err() != nil {
		return code(rows.Err())
	}
	return fmt.Sprint(all)
}

func (s *story) gives(got, want string) {
	s.Helper()
	if got != want {
		s.Errorf("got %s, want %s", got, want)
	}
}
