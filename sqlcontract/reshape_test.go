package sqlcontract

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// TestAlterInDialect1 changes a contract that an earlier release has made, in ways that keep its dialect.
func TestAlterInDialect1(t *testing.T) {
	w := newWorld(t, "")
	w.good(w.deployTx("alice", "db", "DIALECT 1;\n", nil))
	shape := func(sql string) {
		t.Helper()
		d, err := w.draftOf(sql)
		if err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
		if r := w.block(w.deployTx("alice", d.Contract, d.Source, nil))[0]; r.Status != StatusOK {
			t.Fatalf("%s: %s %s", sql, r.Code, r.Text)
		}
	}
	shape("create table employees (id int, name varchar(20), note text, primary key(id));")
	shape("CREATE TABLE IF NOT EXISTS teams (id BIGINT PRIMARY KEY, name VARCHAR(20) NOT NULL)")
	shape("CREATE TABLE member (team_id int, employee int, primary key(team_id, employee), foreign key (team_id) references teams(id))")
	w.block(w.typedTx("alice", "INSERT INTO employees VALUES (1, 'Ada', NULL)"), w.typedTx("alice", "INSERT INTO teams VALUES (7, 'it')"), w.typedTx("alice", "INSERT INTO member VALUES (7, 1)"))
	shape("ALTER TABLE employees ADD COLUMN start date;")
	shape("alter table db.employees add hours int not null default 40")
	shape("CREATE UNIQUE INDEX by_name ON employees(name)")
	w.holds("db", "employees", "1 Ada\n")
	shape("DROP INDEX by_name")
	shape("CREATE TABLE `actor` (`id` smallint unsigned NOT NULL, `name` character varying(45), `seen` timestamp(6) without time zone, PRIMARY KEY (`id`)) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin -- from MySQL")
	w.good(w.typedTx("alice", "INSERT INTO actor VALUES (1, 'Ada', '2026-11-01 12:00:00.123456')"))
	shape("ALTER TABLE ONLY db.actor ADD COLUMN age int -- new")
	shape("DROP TABLE actor")
	shape("DROP TABLE member")
	if d, err := w.draftOf("DROP TABLE IF EXISTS nobody_has_this"); d.Contract != "" || err != nil {
		t.Error(d.Contract, err)
	}
	w.good(w.deployTx("alice", "shop", "DIALECT 1; CREATE TABLE item (sku TEXT PRIMARY KEY);", nil))
	c, _, version, err := w.tree.Contract("db")
	if want := `DIALECT 1;
create table employees (id INTEGER, name TEXT CHECK (length(name) <= 20), note text, start TEXT, hours INTEGER not null default 40, primary key(id));
CREATE TABLE  teams (id INTEGER PRIMARY KEY, name TEXT CHECK (length(name) <= 20) NOT NULL);

MIGRATION FROM 10 AS BEGIN END;
MIGRATION FROM 11 AS BEGIN END;
`; err != nil || c.Source != want || version != 12 {
		t.Errorf("%v version %d\n%s", err, version, c.Source)
	}
	for sql, want := range map[string]string{
		"CREATE TABLE x (id INTEGER PRIMARY KEY)":   "AG0203 it is not clear which contract is meant: db, shop",
		"DROP TABLE nothing":                        "AG0203",
		"DROP DATABASE shop":                        "AG0301",
		"DROP TABLE teams, employees":               "AG0301 DROP takes one table",
		"CREATE INDEX IF NOT EXISTS i ON nobody(x)": "AG0203",
		"ALTER TABLE teams ADD COLUMN":              "AG0301",
		"ALTER TABLE teams ADD COLUMN ;; a b":       "AG03",
		"CREATE TABLE db.teams (id INT)":            "AG0304",
	} {
		_, err := w.draftOf(sql)
		if f := fault.Of(err); f == nil || !strings.HasPrefix(f.ID+" "+f.What, want) {
			t.Errorf("%s: %v", sql, err)
		}
	}
}
