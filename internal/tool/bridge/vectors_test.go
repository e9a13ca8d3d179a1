package bridge_test

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"testing"
	"time"
)

// TestVectors: a ledger takes the golden link, block and rows that a ledger of engine 1 has shown.
func TestVectors(t *testing.T) {
	var vectors struct {
		Link, Head args
		HexRow     string `json:"row"`
		HexNoRow   string `json:"no row"`
	}
	now := time.Date(2026, 11, 1, 1, 0, 0, 0, time.UTC)
	home := newCompany(t, "bank", &now, `DIALECT 1;
CREATE TABLE sent (id TEXT PRIMARY KEY, amount INTEGER NOT NULL) APPEND ONLY;
CREATE TABLE received (id TEXT PRIMARY KEY, amount INTEGER) APPEND ONLY;
CREATE ACTION guest_of(:home TEXT) OWNER AS BEGIN INSERT INTO sent VALUES ('a', 50); END;
CREATE ACTION receive(:sent ROW OF *.coin.sent) PUBLIC AS BEGIN INSERT INTO received VALUES (:sent.id, :sent.amount); END;
CREATE ACTION refund(:absent NO ROW OF *.coin.sent) PUBLIC AS BEGIN INSERT INTO received VALUES (:absent.id, NULL); END;`)
	home.ok(json.Unmarshal(sure(os.ReadFile("../../../testdata/vectors/link.json")), &vectors))

	for _, arguments := range []args{vectors.Link, vectors.Head} {
		for name, value := range arguments {
			if number, isNumber := value.(float64); isNumber {
				arguments[name] = int64(number)
			}
		}
	}
	for _, name := range []string{"block", "state", "proof"} {
		vectors.Head[name] = sure(hex.DecodeString(vectors.Head[name].(string)))
	}

	// The vectors have the second term of the link.
	term := vectors.Link["term"]
	vectors.Link["term"] = int64(1)
	home.must("main", "aergo_link.add", vectors.Link)
	vectors.Link["term"] = term
	home.must("main", "aergo_link.add", vectors.Link)

	home.must("main", "aergo_link.head", vectors.Head)
	home.must("main", "coin.receive", args{"sent": sure(hex.DecodeString(vectors.HexRow))})
	home.must("main", "coin.refund", args{"absent": sure(hex.DecodeString(vectors.HexNoRow))})
	if got := fmt.Sprint(home.rows("main", "SELECT * FROM coin.received ORDER BY id")); got != "[[a 50] [b <nil>]]" {
		t.Errorf("the ledger has received %s", got)
	}
}
