package pgwire_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/pgtest"
)

// As text, these addresses have another order.
func TestAggregatesSortAddressesAsPostgreSQL(t *testing.T) {
	t.Parallel()
	w := newTwins(t, pgtest.Start(t))
	for _, statement := range []string{
		"CREATE TABLE login (id integer PRIMARY KEY, ip inet)",
		"INSERT INTO login VALUES (0, '2001:db8::1:0:0:1/64'), (1, NULL), (2, '::'), (3, '::1/64')",
		"SELECT percentile_disc(0) WITHIN GROUP (ORDER BY ip), mode() WITHIN GROUP (ORDER BY ip) FROM login",
		"INSERT INTO login SELECT 4, percentile_disc(0) WITHIN GROUP (ORDER BY ip) FROM login",
		"SELECT array_agg(ip ORDER BY ip) FROM login",
	} {
		if v, detail := w.compare(statement); v != sameAnswer {
			t.Errorf("%s: %s\n%s", v, statement, detail)
		}
	}
}
