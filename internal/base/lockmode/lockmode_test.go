package lockmode

import (
	"strings"
	"testing"
)

func TestLocksRows(t *testing.T) {
	for _, c := range []struct {
		choice, variable string
		locksRows        bool
		refusal          string
	}{
		{},
		{variable: Rows, locksRows: true},
		{variable: Contracts},
		{choice: Rows, variable: Contracts, locksRows: true},
		{choice: Contracts, variable: Rows},
		{choice: "row", refusal: `locking is rows or contracts, not "row"`},
		{variable: "ROWS", refusal: `AERGO_LOCKING is rows or contracts, not "ROWS"`},
	} {
		env := map[string]string{Variable: c.variable}
		locksRows, err := LocksRows(c.choice, func(name string) string { return env[name] })

		isRefusedRightly := err == nil && c.refusal == "" || err != nil && c.refusal != "" && strings.Contains(err.Error(), c.refusal)
		if locksRows != c.locksRows || !isRefusedRightly {
			t.Errorf("%+v: got %t, %v", c, locksRows, err)
		}
	}
}
