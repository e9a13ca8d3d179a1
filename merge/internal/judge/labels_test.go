package judge

import (
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

const notedSource = `DIALECT 2;
CREATE TABLE Ticket (
  id INT PRIMARY KEY POSTGRESQL TYPE 'int4',
  Phase TEXT POSTGRESQL TYPE 'enum.state',
  past TEXT POSTGRESQL TYPE 'enum.state[]',
  rank INTEGER POSTGRESQL TYPE 'int2',
  codes TEXT POSTGRESQL TYPE 'varchar(2)[]',
  seen TEXT POSTGRESQL TYPE 'timestamptz[]',
  host TEXT POSTGRESQL TYPE 'inet',
  title TEXT
);
CREATE TABLE loose (
  id INTEGER PRIMARY KEY POSTGRESQL TYPE 'enum.state',
  unknown TEXT POSTGRESQL TYPE 'enum.missing'
);
CREATE VIEW state (label) AS VALUES ('open'), ('won''t fix') POSTGRESQL TYPE 'status' POSTGRESQL VALUE '[1,1.5]';`

func TestLabelsRefuseWhatATypeLacks(t *testing.T) {
	contract, err := sqlcontract.Compile("public", notedSource)
	if err != nil {
		t.Fatal(err)
	}
	types, err := labelsOf(contract)
	if err != nil {
		t.Fatal(err)
	}
	ticket := contract.Table("ticket")
	if !types.guards(ticket) {
		t.Error("the table with an enum is not guarded")
	}
	if types.guards(contract.Table("loose")) {
		t.Error("invalid notes guard a table")
	}

	for _, test := range []struct {
		column string
		cell   any
		want   string
	}{
		{"phase", "open", ""},
		{"phase", "won't fix", ""},
		{"phase", nil, ""},
		{"phase", "done", `the enum status has no label "done"`},
		{"phase", "status", `the enum status has no label "status"`},
		{"past", `{open,NULL,"won't fix"}`, ""},
		{"past", "{}", ""},
		{"past", "{open,done}", `the enum status has no label "done"`},
		{"past", "open", `"open" is no array`},
		{"id", int64(1<<31 - 1), ""},
		{"id", int64(1 << 31), "the type integer has no value 2147483648"},
		{"rank", int64(-32769), "the type smallint has no value -32769"},
		{"codes", "{ab}", ""},
		{"codes", "{abc}", "the type character varying(2)[] has no value {abc}"},
		{"seen", `{"2026-01-02 03:04:05+00"}`, ""},
		{"host", "192.0.2.0/24", ""},
		{"host", "nowhere", "the type inet has no value nowhere"},
		{"title", "anything", ""},
	} {
		place := slices.IndexFunc(ticket.Columns, func(c sqlcontract.Column) bool { return c.Name == test.column })
		got := types.refusal(ticket, ticket.Columns[place], test.cell)
		if got != test.want {
			t.Errorf("%v in %s: got %q, want %q", test.cell, test.column, got, test.want)
		}
	}
}

func TestLabelsOfAContractWithoutNotes(t *testing.T) {
	contract, err := sqlcontract.Compile("shop", "DIALECT 1; CREATE TABLE item (sku TEXT NOT NULL PRIMARY KEY);")
	if err != nil {
		t.Fatal(err)
	}
	types, err := labelsOf(contract)
	if err != nil {
		t.Fatal(err)
	}
	if types.guards(contract.Table("item")) {
		t.Error("a table without notes is guarded")
	}
}
