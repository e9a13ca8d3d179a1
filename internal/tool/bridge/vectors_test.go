package bridge_test

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"os"
	"testing"
)

// TestVectors holds what one ledger shows another against golden bytes; with UPDATE=1 it writes them.
func TestVectors(t *testing.T) {
	const file = "../../../testdata/vectors/link.json"
	home, guest := pair(t, `DIALECT 1;
CREATE TABLE sent (id TEXT PRIMARY KEY, amount INTEGER NOT NULL) APPEND ONLY;
CREATE TABLE received (id TEXT PRIMARY KEY, amount INTEGER) APPEND ONLY;
CREATE ACTION guest_of(:home TEXT) OWNER AS BEGIN INSERT INTO sent VALUES ('a', 50); END;
CREATE ACTION receive(:sent ROW OF *.coin.sent) PUBLIC AS BEGIN INSERT INTO received VALUES (:sent.id, :sent.amount); END;
CREATE ACTION refund(:absent NO ROW OF *.coin.sent) PUBLIC AS BEGIN INSERT INTO received VALUES (:absent.id, NULL); END;`)
	row, none := guest.prove("main", "sent", "a"), guest.prove("main", "sent", "b")
	home.ok(home.claim("main", "receive", row))
	home.ok(home.claim("main", "refund", none))
	plain := func(a args) args {
		for name, value := range a {
			if data, ok := value.([]byte); ok {
				a[name] = hex.EncodeToString(data)
			}
		}
		return a
	}
	got := append(sure(json.MarshalIndent(plain(args{
		"about":  "docs/formats/link.md: the arguments of aergo_link.add and aergo_link.head, the row sent('a', 50), and the absence of sent('b'). Bytes are in hex. state is that of the ledger that has taken both.",
		"link":   plain(home.terms(guest, nil)),
		"head":   plain(row.Head),
		"row":    row.Argument,
		"no row": none.Argument,
		"state":  sure(home.Ledger().History().Read(home.head("main"))).State.String(),
	}), "", "  ")), '\n')
	if os.Getenv("UPDATE") != "" {
		home.ok(os.WriteFile(file, got, 0o644))
	}
	if !bytes.Equal(got, sure(os.ReadFile(file))) {
		t.Error("the proofs of a fixed history have changed, so a format has (UPDATE=1 writes them anew)")
	}
}
