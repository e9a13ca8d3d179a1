package pgwire_test

import (
	"net"
	"os"
	"os/exec"
	"os/user"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestJudges has the tools that people use read and write a ledger. make judges wants all of them, and says which one this
// machine does not have.
func TestJudges(t *testing.T) {
	tier.Needs(t)
	for _, j := range []struct{ name, wants, run, says string }{
		{"psql", "psql --version", `psql -XA "$URL" -c '\d+ shop.item' -c '\d shop.sale' -c '\d shop.cheap' -c '\dt' -c '\di' -c '\df' -c '\df+' -c '\l'`, `
sku|text||not null||extended|||
price|bigint||not null||plain|||
"item_pkey" PRIMARY KEY, btree (sku)
"item_price_check" CHECK (price > 0)
TABLE "shop.sale" CONSTRAINT "sale_sku_fkey" FOREIGN KEY (sku) REFERENCES shop.item(sku)
"sale_sku_fkey" FOREIGN KEY (sku) REFERENCES shop.item(sku)
price|bigint|||
shop|item|table|ledger
shop|sale_pkey|index|ledger|sale
shop|sell||IN sku text, IN n bigint|proc
shop|sell||IN sku text, IN n bigint|proc|volatile
market|ledger|UTF8|C.UTF-8|C.UTF-8||libc|`},
		{"SQLAlchemy and pandas", "/usr/bin/python3 -c 'import pandas, sqlalchemy, psycopg2'", `/usr/bin/python3 -W ignore testdata/judge.py "postgresql+psycopg2${URL#postgres}"`, `
tables: ['item', 'sale'] ['cheap']
columns: [('sku', 'TEXT', False), ('price', 'BIGINT', False), ('stock', 'BIGINT', False), ('photo', 'BYTEA', True)]
keys: ['sku'] item price > 0
pandas: {'sku': ['milk', 'tea'], 'price': [90, 400], 'twice': [180, 800], 'part': [11.25, 50.0], 'photo': [None, None]}
numbers: {'count': [2], 'sum': [490.0]}
ORM: 400 b'\x01\\' ['tea']
deleted: 2`},
		{"pgjdbc", "java -version && ls /usr/share/java/postgresql.jar", `java -cp /usr/share/java/postgresql.jar testdata/Judge.java "jdbc:postgresql://$HOST:$PORT/market?user=excel&password=$PGPASSWORD"`, `
run 0: milk,90,180,11.2500000000000000 tea,400,800,50.0
run 7: milk,90,180,11.2500000000000000 tea,400,800,50.0
batch: [1, 1, 0]
before rollback: milk,10 tea,15
after rollback: milk,5 tea,10
inserted: 1
keys: 7,tea
refused: 23514
columns: [sku text NO, price int8 NO, stock int8 NO, photo bytea YES]
tables: [db.note, shop.item, shop.sale, shop.cheap]
keys: [sku, item.sku, item_pkey]
words beyond the standard: abort,access
arrays: 1,{1}`},
		{"psqlODBC", "isql --version && grep 'PostgreSQL Unicode' /etc/odbcinst.ini", `echo 'SELECT sku, price FROM shop.item ORDER BY sku' | isql -b -d, -k "Driver={PostgreSQL Unicode};Server=$HOST;Port=$PORT;Database=market;UID=excel;PWD=$PGPASSWORD;UseDeclareFetch=1;Fetch=1"`, `
milk,90
tea,400`},
		{"postgres_fdw", "ls /usr/lib/postgresql/*/bin/initdb /usr/share/postgresql/*/extension/postgres_fdw.control", `
db=$(ls -d /usr/lib/postgresql/*/bin | tail -1); cd "$DIR"
$AS $db/initdb -D db -A trust >/dev/null; $AS $db/pg_ctl -D db -w -l log -o "-k '$DIR' -c listen_addresses=''" start >/dev/null
trap "$AS $db/pg_ctl -D db -m immediate stop >/dev/null" EXIT
PGPASSWORD= $db/psql -XAtq -h "$DIR" -U postgres -v host=$HOST -v port=$PORT -v secret="$PGPASSWORD" <<'END'
CREATE EXTENSION postgres_fdw;
CREATE SERVER ledger FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host :'host', port :'port', dbname 'market');
CREATE USER MAPPING FOR CURRENT_USER SERVER ledger OPTIONS (user 'excel', password :'secret');
CREATE SCHEMA shop;
IMPORT FOREIGN SCHEMA shop FROM SERVER ledger INTO shop;
CREATE TABLE wish AS SELECT 'tea' AS sku;
SELECT 'joined', price FROM shop.item JOIN wish USING (sku);
SELECT 'like', sku FROM shop.item WHERE sku LIKE 'T%' OR sku LIKE 'm_lk';
SELECT 'any', count(*) FROM shop.item WHERE sku IN ('tea', 'it''s, "so"');
UPDATE shop.item SET photo = '\x00ff' WHERE sku = 'tea';
SELECT 'bytes', sku FROM shop.item WHERE photo = '\x00ff';
END`, `
joined|400
like|milk
any|1
bytes|tea`},
	} {
		t.Run(j.name, func(t *testing.T) {
			if out, err := exec.Command("sh", "-c", j.wants).CombinedOutput(); err != nil {
				if os.Getenv("AERGO_REQUIRE_ALL_JUDGES") != "" || j.name == "psql" && os.Getenv("AERGO_REQUIRE_JUDGES") != "" {
					t.Fatalf("this machine does not have %s: %s", j.name, out)
				}
				t.Skipf("NOT JUDGED: %s is not installed. This runs where it is, and make judges fails without it", j.name)
			}
			m, dir, as := open(t), "", ""
			if j.name == "postgres_fdw" {
				dir, as = forPostgreSQL(t)
			}
			host, port, _ := net.SplitHostPort(m.address)
			cmd := exec.Command("sh", "-c", j.run)
			cmd.Env = append(os.Environ(), "URL=postgres://excel:open%20sesame@"+m.address+"/market", "HOST="+host, "PORT="+port, "PGPASSWORD=open sesame", "DIR="+dir, "AS="+as)
			out, err := cmd.CombinedOutput()
			if err != nil {
				t.Errorf("%v", err)
			}
			for line := range strings.Lines(strings.TrimSpace(j.says)) {
				if !strings.Contains(string(out), strings.TrimSpace(line)) {
					t.Errorf("%s does not say %s", j.name, line)
				}
			}
			if t.Failed() {
				t.Logf("%s", out)
			}
		})
	}
}

// forPostgreSQL gives a folder for a server of PostgreSQL, and the words before a command that begins as its user:
// PostgreSQL does not run as root.
func forPostgreSQL(t *testing.T) (dir, as string) {
	if me, err := user.Current(); err != nil || me.Uid != "0" {
		return t.TempDir(), ""
	}
	dir, err := os.MkdirTemp("/var/tmp", "aergo") // it may not enter our own folder
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	if out, err := exec.Command("chown", "postgres", dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return dir, "setpriv --reuid=postgres --regid=postgres --clear-groups"
}
