package cli_test

import "testing"

func TestAChoiceAboutAConstraintKeepsOtherEdits(t *testing.T) {
	const club = `CREATE TABLE team (id INTEGER PRIMARY KEY); INSERT INTO team VALUES (1), (2);
CREATE TABLE member (id INTEGER PRIMARY KEY, mail UNIQUE, nick, team REFERENCES team, low, high, phone, CHECK (low < high));
CREATE UNIQUE INDEX nicks ON member (lower(nick));
INSERT INTO member VALUES (1, 'a', 'a', 1, 1, 9, 'old'), (2, 'b', 'b', 1, 1, 9, 'old');`
	for name, c := range map[string]struct{ ours, theirs, column, want string }{
		"unique":      {"UPDATE member SET mail = 'x' WHERE id = 2", "mail = 'x'", "mail", "a"},
		"expression":  {"UPDATE member SET nick = 'X' WHERE id = 2", "nick = 'x'", "nick", "a"},
		"foreign key": {"DELETE FROM team WHERE id = 2", "team = 2", "team", "1"},
		"check":       {"UPDATE member SET low = 6", "high = 4", "high", "9"},
	} {
		t.Run(name, func(t *testing.T) {
			s := tracked(t, club)
			s.diverge(c.ours, "UPDATE member SET phone = 'new', "+c.theirs+" WHERE id = 1")
			s.refuses("conflict", "merge", "other")
			s.aergo("resolve", "--ours")
			query := "SELECT phone, " + c.column + " FROM member WHERE id = 1"
			s.has(query, "new|"+c.want)
			s.mergesBack(query, "new|"+c.want)
		})
	}
}
