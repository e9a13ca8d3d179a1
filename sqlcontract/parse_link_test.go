package sqlcontract

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

func TestRowsOfOtherLedgersInTheSource(t *testing.T) {
	const good = `DIALECT 1;
USE LEDGER home;
USE ledger AS books;
CREATE ACTION a(:s ROW OF home.coin.sent, :r NO ROW OF *.@contract.received) PUBLIC RETURNS (n INTEGER) AS
BEGIN
  RETURN :s."order" + :s.@time + :r.@height + @time;
END;
`
	c, err := Compile("mine", good)
	if err != nil {
		t.Fatal(err)
	}
	if p := c.ABI().Actions[0].Params; p[0].Proves != "ROW OF home.coin.sent" || p[1].Proves != "NO ROW OF *.mine.received" || p[1].Type != "BLOB" || len(c.Uses) != 1 {
		t.Errorf("%+v, %+v", p, c.Uses)
	}
	if got, err := Format("mine", good); got != good {
		t.Errorf("%v\n%s", err, got)
	}
	body := func(s string) string { return "CREATE ACTION a(:s ROW OF home.c.t) PUBLIC AS BEGIN " + s + " END;" }
	for source, code := range map[string]string{
		"USE LEDGER home;": fault.InvalidSchema,
		"CREATE ACTION a(:s ROW OF away.c.t) PUBLIC AS BEGIN RETURN; END;":              fault.UnknownName,
		"CREATE ACTION a(:s ROW OF home.c) PUBLIC AS BEGIN RETURN; END;":                fault.ContractSyntax,
		"CREATE ACTION a(:s ROW OF home.c.t DEFAULT NULL) PUBLIC AS BEGIN RETURN; END;": fault.InvalidSchema,
		"CREATE ACTION a(:s ROW OF home.c.t) CONSTRUCTOR AS BEGIN RETURN; END;":         fault.InvalidSchema,
		"CREATE ACTION a() PUBLIC RETURNS (s ROW OF home.c.t) AS BEGIN RETURN; END;":    fault.ContractSyntax,
		body("LET :s = 1;"):                               fault.InvalidSchema,
		body("LET :s.amount = 1;"):                        fault.InvalidSchema,
		body("LET :s$amount = 1;"):                        fault.ContractSyntax,
		body("FOR s IN (SELECT 1 AS amount) DO END FOR;"): fault.InvalidSchema,
		body("REQUIRE :s;"):                               fault.ContractSyntax,
		body("REQUIRE :s.@caller;"):                       fault.ContractSyntax,
		body(`REQUIRE :s."$time";`):                       fault.InvalidSchema,
		`CREATE TABLE t (id INTEGER PRIMARY KEY, b BLOB); MERGE RULE ON t (b) USING ACTION m;
		 CREATE ACTION m(:base ROW OF home.c.t, :ours BLOB, :theirs BLOB) PRIVATE READONLY RETURNS (b BLOB) AS BEGIN RETURN :ours; END;`: fault.InvalidSchema,
	} {
		if _, err := Compile("mine", "DIALECT 1; USE LEDGER home; "+source); !fault.Is(err, code) {
			t.Errorf("%s: want %s, got %v", source, code, err)
		}
	}
}
