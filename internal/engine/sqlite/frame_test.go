package sqlite

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

// fn is called once for each place in a statement where a trigger or foreign-key action runs, with
// the frame's size, and can stop the statement.
func TestFrames(t *testing.T) {
	c := open(t)
	var frames []int
	stop := false
	c.SetFrames(func(registers int) bool {
		frames = append(frames, registers)
		return stop
	})
	check(t, c.ForceForeignKeys(true))
	check(t, c.Exec("CREATE TABLE a (k INTEGER PRIMARY KEY, n); CREATE TABLE b (k INTEGER PRIMARY KEY, n); CREATE TABLE c (k INTEGER PRIMARY KEY, p REFERENCES b(k) ON DELETE CASCADE);"+
		"INSERT INTO a VALUES (1, 1), (2, 1), (3, 1); INSERT INTO b VALUES (1, 1); INSERT INTO c VALUES (1, 1);"+
		"CREATE TRIGGER at AFTER UPDATE ON a BEGIN UPDATE b SET n = 1; UPDATE b SET n = 2; END;"+
		"CREATE TRIGGER bt AFTER UPDATE ON b WHEN new.n < 0 BEGIN "+strings.Repeat("INSERT INTO a VALUES (1, 2);", 50)+" END;"))
	for _, want := range []struct {
		sql    string
		frames int
	}{
		{"SELECT * FROM a", 0},
		{"UPDATE a SET n = 1 WHERE k > 9", 0},
		{"UPDATE b SET n = 3", 1},
		{"UPDATE a SET n = 1", 3}, // trigger at once, and trigger bt at both of its places; three rows do not add frames
		{"DELETE FROM b", 1},
	} {
		frames = nil
		check(t, c.Exec(want.sql))
		if len(frames) != want.frames {
			t.Errorf("%s: frames %v", want.sql, frames)
		}
		if want.frames == 3 && slices.Max(frames) < 5*slices.Min(frames) {
			t.Errorf("%s: frames %v, but one trigger is long", want.sql, frames)
		}
	}
	stop = true
	var e *Error
	if err := c.Exec("UPDATE a SET n = 5"); !errors.As(err, &e) || e.Primary() != CodeInterrupt {
		t.Errorf("stopped: %v", err)
	}
	stop = false
	check(t, c.Exec("UPDATE a SET n = 5"))
}
