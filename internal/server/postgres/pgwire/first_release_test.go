package pgwire_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/compatmode"
)

func TestClientOfTheSecondReleaseFindsTheCodeInTheDetail(t *testing.T) {
	t.Setenv(compatmode.Variable, "1.1")
	c := connectToApplicationPort(t, "")
	lastRow(t, c, "CREATE TABLE member (id serial PRIMARY KEY, email text UNIQUE); INSERT INTO member (email) VALUES ('a')")

	failure := failureOf(t, c, "INSERT INTO member (email) VALUES ('a')")
	if failure.Detail != "AG0412 this key is taken: member.email" {
		t.Error(failure.Detail)
	}
}

func TestClientOfTheFirstReleaseGetsItsAnswers(t *testing.T) {
	t.Setenv(compatmode.Variable, "1.0")
	m := openOn(t, 1)
	c := m.user("excel", "main")
	const dear = "SELECT price > 100 FROM item ORDER BY sku"
	m.is(one(c, dear), "0 1")
	m.is(one(c, "SELECT price::numeric / 100, CAST(price AS decimal(5, 2)) / 4 FROM item WHERE sku = 'milk'"), "0.9 22.5")
	m.is(one(c, "SELECT count(*) FROM item WHERE sku = 40"), "0")
	m.is(one(c, `SELECT json_extract('{"a": "b"}', '$.a') = $1`, "b"), "1")
	m.is(one(c, "SET search_path TO shop"), "")
	m.is(one(c, "SET ROLE alice"), "0A000")

	_, err := c.Exec(ctx, "CALL shop.sell('tea', 1); UPDATE item SET price = 0")
	m.is(state(err), "23514")
	m.is(one(c, "SELECT stock FROM item WHERE sku = 'tea'"), "9")

	t.Setenv(compatmode.Variable, "")
	m.is(one(m.user("excel", "main"), dear), "false true")
}
