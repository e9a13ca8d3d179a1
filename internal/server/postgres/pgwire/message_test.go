package pgwire_test

import "testing"

func TestMessageSetting(t *testing.T) {
	t.Parallel()
	m := open(t)
	c := m.user("excel", "market")
	for _, sql := range []string{
		"SET aergo.message = 'Cups'", "INSERT INTO item (sku, price) VALUES ('cup', 1)",
		"BEGIN; SET LOCAL aergo.message = 'Pots'; INSERT INTO item (sku, price) VALUES ('pot', 1); COMMIT",
		"DELETE FROM item WHERE sku = 'cup'", "RESET ALL", "DELETE FROM item WHERE sku = 'pot'",
	} {
		_, err := c.Exec(ctx, sql)
		m.is(state(err), "<nil>")
	}
	m.is(one(c, "SELECT coalesce(message, 'none') FROM txs() LIMIT 4"), "none Cups Pots Cups")
}
