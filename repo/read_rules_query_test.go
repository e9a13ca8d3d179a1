package repo_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func TestTheDirectoryExemptsFromReadRules(t *testing.T) {
	s := bankWithRules(t, "secret")
	s.branch("dev")
	s.grant(dd.Admin, "main", "ada")
	s.grant(dd.Producer, "main", "pia")
	s.grant(dd.Machine, "*", "server")
	s.grant(dd.Admin, "dev", "dan")
	for _, who := range []string{"ada", "pia", "dan", "peter"} {
		s.grant(dd.Reader, "*", who)
	}
	if err := s.Change(ctx, s.key, dd.SetPeer{Name: "depot", Descriptor: descriptorOf("peter")}); err != nil {
		t.Fatal(err)
	}
	for who, want := range map[string]string{"ada": "2|2\n", "pia": "2|2\n", "server": "2|2\n", "peter": "2|2\n", "dan": "0|0\n", "bob": "1|0\n"} {
		reader := &story{T: t, Repository: s.As(accountOf(who))}
		for _, from := range [][2]string{{"main", "account"}, {"dev", "account"}, {"main~1", "account AS OF 'dev'"}} {
			if got := reader.query(from[0], "SELECT count(*), count(note) FROM "+from[1]); got != want {
				t.Errorf("%s counts %q in %v, want %q", who, got, from, want)
			}
		}
	}
	s.grant(dd.Admin, "main", "dan")
	if access := sure(s.Ledger().AccessOf(accountOf("dan"))); access != nil {
		t.Error("a change of the directory does not hold for the next read")
	}
}

func TestCountersTellNothingOfHiddenRows(t *testing.T) {
	s, bob := bankWithRules(t, "secret"), accountOf("bob")
	s.deploy("", "desk", `DIALECT 2;
		CREATE TABLE ticket (id SERIAL PRIMARY KEY, author TEXT, done INTEGER);
		CREATE TABLE topic (id SERIAL PRIMARY KEY);
		ROLE (staff) MAY WRITE;
		READ RULE ON ticket FOR PUBLIC WHERE author = @caller;`)
	s.call("", "aergo_role", "grant", args{"contract": "desk", "role": "staff", "account": string(bob)})
	hidden := sure(s.Exec(ctx, s.key, "", "INSERT INTO desk.ticket (author) VALUES (?), ('x'), ('y')", string(bob)))
	view, desk := s.As(bob), sure(s.Ledger().ActiveContract("", "desk"))
	for table, refused := range map[string]bool{"ticket": true, "topic": false} {
		keys, _ := sqlcontract.SequenceOf(desk, desk.Table(table), 0)
		for _, err := range []error{errorOnly(view.NextKey("main", keys)), errorOnly(view.KeyCounter("main", bob, keys))} {
			if refused && !fault.Is(err, fault.Restricted) || !refused && err != nil {
				t.Errorf("the counter of %s: %v", table, err)
			}
		}
	}

	own := sure(s.Exec(ctx, keyOf("bob"), "", "UPDATE desk.ticket SET done = 1"))
	own.Receipt, hidden.Receipt = sqlcontract.Receipt{}, sqlcontract.Receipt{} // as if another server had made the blocks
	if n, err := view.RowsAffected(ctx, own); n != 1 || err != nil {
		t.Errorf("bob's statement has matched %d rows: %v", n, err)
	}
	if n, err := view.RowsAffected(ctx, hidden); !fault.Is(err, fault.RowCountUnknown) {
		t.Errorf("bob learns that another's statement has matched %d rows: %v", n, err)
	}
}
