package repo_test

import "testing"

func TestAStatementForAllRowsOfALargeTableIsNotTriedAsACall(t *testing.T) {
	s := tills(t)
	isTooLarge := func(sql string) bool {
		call, err := s.Typed(ctx, "main", sql)
		if err != nil {
			t.Fatal(err)
		}
		return call.IsTooLarge()
	}
	const doubleAll = "UPDATE till SET n = n * 2"

	if isTooLarge(doubleAll) {
		t.Error("a few rows are too many for a call")
	}
	s.inOne("main", "DELETE FROM till")
	s.inOne("main", insertTills(1, 50_001))
	if !isTooLarge(doubleAll) || !isTooLarge("DELETE FROM till") {
		t.Error("a statement for all rows would be tried as a call")
	}
	if isTooLarge(doubleAll + " WHERE id < 10") {
		t.Error("a statement for a few rows would not be a call")
	}

	if _, err := s.Exec(ctx, s.key, "main", doubleAll); err != nil {
		t.Fatal(err)
	}
	tx := s.transaction()
	defer tx.Rollback()
	s.gives(s.in(tx, "SELECT sum(n) FROM till"), "[[100002]]")
}
