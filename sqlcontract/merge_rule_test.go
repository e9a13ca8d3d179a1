package sqlcontract

import (
	"errors"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

const ruled = `DIALECT 1;
CREATE TABLE item (sku TEXT PRIMARY KEY, price INTEGER NOT NULL, stock INTEGER NOT NULL, note TEXT, twice INTEGER AS (stock * 2));
MERGE RULE ON item (stock) BY DELTA;
CREATE ACTION add(:sku TEXT) PUBLIC AS BEGIN INSERT INTO item VALUES (:sku, 1, 1, NULL); END;
CREATE ACTION mean(:base INTEGER, :ours INTEGER, :theirs INTEGER) PRIVATE READONLY RETURNS (value INTEGER) AS BEGIN RETURN (:ours + :theirs) / 2; END;
CREATE ACTION open(:base INTEGER, :ours INTEGER, :theirs INTEGER) PUBLIC READONLY RETURNS (value INTEGER) AS BEGIN RETURN :ours; END;
`

// compileRule compiles the contract with one more merge rule.
func compileRule(rule string) (*Contract, error) {
	return Compile("shop", ruled+"MERGE RULE "+rule+"\n;")
}

// The rules in force are those of the source. Only a deploy changes them.
func TestMergeRules(t *testing.T) {
	w := newWorld(t, t.TempDir())
	w.deploy("alice", "shop", ruled+"MERGE RULE ON item (price, note) BY MAX RESOLVE ROLE (clerk);")
	w.want("aergo_merge", "rule", "[shop item note] [MAX 0  clerk]\n[shop item price] [MAX 0  clerk]\n[shop item stock] [DELTA 0  ]\n")
	w.good(w.deployTx("alice", "shop", strings.Replace(ruled, "DELTA", "DELTA FROM 0", 1)+"MERGE RULE ON item (price) USING ACTION mean;", nil))
	w.want("aergo_merge", "rule", "[shop item price] [ACTION 0 mean ]\n[shop item stock] [DELTA 1  ]\n")
	if got := w.query("SELECT column_name, kind FROM aergo_merge.rule ORDER BY 1"); got != "price ACTION\nstock DELTA\n" {
		t.Errorf("a query reads %s", got)
	}
	w.bad(w.tx("alice", "aergo_merge.set_rule", args{"contract": "shop", "rule": "ON item BY OURS"}), "AG0401", "aergo_merge.set_rule")

	for _, c := range []struct{ rule, code string }{
		{"ON goods BY OURS", "AG0305"}, {"ON item (colour) BY OURS", "AG0305"}, {"ON item (sku) BY OURS", "AG0304"}, {"ON item (twice) BY OURS", "AG0304"},
		{"ON item (note) BY DELTA", "AG0304"}, {"ON item BY DELTA", "AG0304"}, {"ON item (stock) BY OURS FROM 0", "AG0304"}, {"ON item (stock, stock) BY OURS", "AG0304"},
		{"ON item (price) USING ACTION median", "AG0305"}, {"ON item (price) USING ACTION open", "AG0304"}, {"ON item (price) USING ACTION add", "AG0304"},
		{"ON item (note) USING ACTION mean", "AG0304"}, {"ON item (stock) BY DELTA ; x", "AG0301"},
		{"BY DELTA", "AG0301"}, {"ON item (stock) BY LUCK", "AG0301"}, {"ON item BY OURS\x00", "AG0301"}, {"ON item BY OURS /*", "AG0301"},
	} {
		if _, err := compileRule(c.rule); !fault.Is(err, c.code) {
			var f *fault.Error
			errors.As(err, &f)
			t.Errorf("%s: %v (%v), want %s", c.rule, err, f, c.code)
		}
	}
}

func FuzzMergeRule(f *testing.F) {
	for _, s := range []string{"ON item (price) BY DELTA FROM 0 RESOLVE ROLE (a, b)", "ON item BY OURS", "ON item (price) USING ACTION mean", "ON item BY OURS; MERGE RULE ON item BY OURS", "ON \"item\" BY MAX -- x", "ON item (price) BY"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c, err := compileRule(text)
		if err != nil {
			return
		}
		for _, r := range c.Rules[1:] {
			again, err := compileRule(r.String())
			if err != nil || again.Rules[1].String() != r.String() {
				t.Errorf("%q is %q, which is %v", text, r, err)
			}
		}
	})
}
