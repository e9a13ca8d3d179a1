package tablefile

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

func TestReadTyped(t *testing.T) {
	for _, c := range []struct {
		kind        sqlvalue.Kind
		texts, want string
	}{
		{sqlvalue.Decimal, "1,300.00|$900.00|1.234,50|(12.50)|N/A|tea", "1300.00|900.00|1234.50|-12.50|NULL|tea"},
		{sqlvalue.Decimal, "$9|5 €", "9|5 € is in €, but another new value of this column is in $"},
		{sqlvalue.Decimal, "1.200|2.50", "1.200 may mean 1.2 or 1200|2.50"},
		{sqlvalue.Integer, "1,250,000|$900.00|1,250|9223372036854775807", "1250000|900|1,250 may mean 1250 or 1.25|9223372036854775807"},
		{sqlvalue.Date, "30.01.2026|30 Jan 2026|2026-01-30", "2026-01-30|2026-01-30|2026-01-30"},
		{sqlvalue.Date, "03/04/2026|12/31/2026", "2026-03-04|2026-12-31"},
		{sqlvalue.Date, "03/04/2026", "03/04/2026 may mean 3 April 2026 or 4 March 2026"},
		{sqlvalue.Text, " 1,300.00|NA", " 1,300.00|NA"},
	} {
		values, problems := ReadTyped(strings.Split(c.texts, "|"), c.kind)
		var got []string
		for i, value := range values {
			switch {
			case problems[i] != nil:
				problem, _, _ := strings.Cut(problems[i].Error(), ":")
				got = append(got, problem)
			case value == nil:
				got = append(got, "NULL")
			default:
				got = append(got, *value)
			}
		}
		if strings.Join(got, "|") != c.want {
			t.Errorf("%s gives %q, want %s", c.texts, got, c.want)
		}
	}
}
