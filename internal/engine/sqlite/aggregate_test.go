package sqlite

import (
	"errors"
	"fmt"
	"testing"

	"github.com/aergo-git/aergo-git/decimal"
)

var errNegative = errors.New("the sum is negative")

// positiveSum fails for a negative result, and panics for a value that is no integer.
type positiveSum struct{ sum int64 }

func (s *positiveSum) Add(args []any) error    { s.sum += args[0].(int64); return nil }
func (s *positiveSum) Remove(args []any) error { s.sum -= args[0].(int64); return nil }

func (s *positiveSum) Value() (any, error) {
	if s.sum < 0 {
		return nil, errNegative
	}
	return s.sum, nil
}

func firstColumn(t *testing.T, c *Conn, sql string, args ...any) (string, error) {
	s, _, err := c.Prepare(sql)
	check(t, err)
	for i, arg := range args {
		check(t, s.Bind(i+1, arg))
	}
	var column []any
	for {
		if row, err := s.Step(); !row {
			return fmt.Sprint(column), errors.Join(err, s.Finalize())
		}
		column = append(column, s.Column(0))
	}
}

func TestAggregate(t *testing.T) {
	c := open(t)
	check(t, c.CreateAggregate("positive", 1, func() Aggregate { return &positiveSum{} }))
	check(t, c.Exec("CREATE TABLE t (n); INSERT INTO t VALUES (5), (2), (-1), (-4)"))
	for sql, want := range map[string]string{
		"SELECT positive(n) FROM t WHERE n > 9":                     "[0]",
		"SELECT positive(abs(n)) FROM t GROUP BY n > 0":             "[5 7]",
		"SELECT positive(n) OVER (ROWS 1 PRECEDING) FROM t LIMIT 3": "[5 7 1]",
		// The state that is left at the end has a negative sum, which nobody asks for.
		"SELECT positive(n) OVER (ROWS BETWEEN CURRENT ROW AND 1 FOLLOWING) FROM t LIMIT 2": "[7 1]",
	} {
		if got, err := firstColumn(t, c, sql); got != want || err != nil {
			t.Errorf("%s: %s, %v", sql, got, err)
		}
	}
	for _, sql := range []string{"SELECT positive(-n) FROM t", "SELECT positive(n) OVER (ROWS 1 PRECEDING) FROM t"} {
		if _, err := firstColumn(t, c, sql); !errors.Is(err, errNegative) {
			t.Errorf("%s: %v", sql, err)
		}
	}
	if _, err := firstColumn(t, c, "SELECT positive(iif(n > 0, -n, json('{'))) FROM t"); err == nil || errors.Is(err, errNegative) {
		t.Errorf("an abandoned sum hides the error of the statement: %v", err)
	}
	var panicked *PanicError
	if _, err := firstColumn(t, c, "SELECT positive('text')"); !errors.As(err, &panicked) {
		t.Errorf("a panic gives %v", err)
	}
}

func TestCollation(t *testing.T) {
	c := open(t)
	check(t, c.CreateCollation("length", func(a, b string) int { return len(a) - len(b) }))
	got, err := firstColumn(t, c, "SELECT * FROM (VALUES (?), (''), ('zz'), (?)) ORDER BY 1 COLLATE length", decimal.New(1250, 2), true)
	if got != "[1  zz 12.50]" || err != nil {
		t.Errorf("%s, %v", got, err)
	}
}
