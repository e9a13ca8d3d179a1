package sqlcontract

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

const workshop = `DIALECT 1;
CREATE TABLE part (id INTEGER PRIMARY KEY, kind INTEGER NOT NULL, size INTEGER NOT NULL CHECK (size < 1000), photo BLOB);
%s
CREATE ACTION fill(:n INTEGER) PUBLIC AS BEGIN
  INSERT INTO part WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < :n) SELECT i, i %% 100, i, NULL FROM n;
END;
CREATE ACTION find(:kind INTEGER) PUBLIC RETURNS (n INTEGER) AS BEGIN SELECT count(*) FROM part WHERE kind = :kind; END;
CREATE ACTION grow(:by INTEGER) PUBLIC AS BEGIN UPDATE part SET size = size + :by; END;
CREATE ACTION spin(:n INTEGER) PUBLIC RETURNS (n INTEGER) AS BEGIN
  WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < :n) SELECT max(i) FROM n;
END;
CREATE ACTION distance(:x INTEGER) PUBLIC RETURNS (n INTEGER) AS BEGIN SELECT max(abs(:x - kind + kind)) FROM part; END;
CREATE ACTION shoot(:id INTEGER, :photo BLOB) PUBLIC AS BEGIN UPDATE part SET photo = :photo WHERE id = :id; END;
CREATE ACTION blank(:id INTEGER, :n INTEGER) PUBLIC AS BEGIN UPDATE part SET photo = zeroblob(:n) WHERE id = :id; END;
CREATE ACTION photo(:id INTEGER) PUBLIC READONLY RETURNS (photo BLOB) AS BEGIN SELECT photo FROM part WHERE id = :id; END;`

// newWorkshop returns a world of engine 2 with 500 parts. more is added to the contract.
func newWorkshop(t *testing.T, more string) *world {
	w := newWorld(t, "")
	w.rules = 2
	w.succeeds(w.deployTx("owner", "shop", fmt.Sprintf(workshop, more), nil))
	w.succeeds(w.tx("owner", "shop.fill", args{"n": int64(500)}))
	return w
}

// succeeds runs a transaction in a block of its own.
func (w *world) succeeds(tx VerifiedTransaction) Receipt {
	w.t.Helper()
	r := w.block(tx)[0]
	if r.Status != StatusOK {
		w.t.Fatal(Explain(r))
	}
	return r
}

// draft begins a block that is never committed.
func (w *world) draft(b Block) *Session {
	w.t.Helper()
	b.Branch, b.Number, b.Time, b.Engine = w.branch, w.number+1, w.now+1000, w.rules
	s, err := w.tree.Begin(b)
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { s.Rollback() })
	return s
}

// tries runs a transaction in a block that is rolled back.
func (w *world) tries(b Block, tx VerifiedTransaction) (Receipt, error) {
	s := w.draft(b)
	defer s.Rollback()
	return s.Run(tx)
}

func (w *world) spin(n int64, gas uint64) VerifiedTransaction {
	r := w.request("owner", "shop", "spin", args{"n": n})
	r.GasLimit, r.Price = gas, 1e6
	return w.sign("owner", r)
}

func TestGasOfEngine2DoesNotDependOnThePlan(t *testing.T) {
	scanning, seeking := newWorkshop(t, ""), newWorkshop(t, "CREATE INDEX by_kind ON part (kind);")
	gas := func(w *world, engine uint64, action string, a args) uint64 {
		w.rules = engine
		r, err := w.tries(Block{}, w.tx("owner", action, a))
		if err != nil {
			t.Fatal(err)
		}
		return r.Gas
	}
	find := args{"kind": int64(7)}
	if a, b := gas(scanning, 1, "shop.find", find), gas(seeking, 1, "shop.find", find); a <= b {
		t.Errorf("on engine 1 a scan costs %d, and a search in an index %d", a, b)
	}
	if a, b := gas(scanning, 2, "shop.find", find), gas(seeking, 2, "shop.find", find); a != b {
		t.Errorf("a scan costs %d, and a search in an index %d", a, b)
	}
	if early, late := gas(seeking, 2, "shop.grow", args{"by": int64(999)}), gas(seeking, 2, "shop.grow", args{"by": int64(500)}); early != late {
		t.Errorf("a statement that fails at its first row costs %d, and at its last row %d", early, late)
	}
	if all := gas(seeking, 2, "shop.grow", args{"by": int64(1)}); all < 500*gasRowWritten/gasUnit {
		t.Errorf("500 written rows cost %d", all)
	}
}

func TestTooMuchWorkIsNoVerdict(t *testing.T) {
	w := newWorkshop(t, "")
	heavy := w.spin(1000, 2000) // about 12,000 units of work

	s := w.draft(Block{})
	if _, err := s.Run(w.tx("owner", "shop.grow", args{"by": int64(1)})); err != nil {
		t.Fatal(err)
	}
	_, err := s.Run(heavy)
	if f := fault.Of(err); !NotAdmitted(err) || f.ID != fault.OutOfGas || !strings.Contains(f.What, "2000") || !strings.Contains(f.Next, "--gas") {
		t.Errorf("a producer: %v", err)
	}
	if r, err := s.Run(w.spin(1000, 50_000)); err != nil || r.Status != StatusOK || r.Gas > 100 || s.Len() != 2 {
		t.Errorf("with a higher limit: %+v, %v", r, err)
	}
	s.Rollback()

	for name, b := range map[string]Block{"a merge": {Merge: true}, "a verifier": {Margin: 2}, "the verifier of a merge": {Merge: true, Margin: 2}} {
		if _, err := w.tries(b, heavy); !errors.Is(err, ErrUndecided) || !fault.IsLocalFailure(err) || NotAdmitted(err) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if r, err := w.tries(Block{Margin: 16}, heavy); err != nil || r.Status != StatusOK {
		t.Errorf("a verifier with a wide margin: %+v, %v", r, err)
	}
	if _, err := w.tries(Block{Margin: 16}, w.spin(1, 50)); !errors.Is(err, ErrUndecided) {
		t.Errorf("the margin also raises the limit for gas: %v", err)
	}
}

func TestABlockEndsByItsWork(t *testing.T) {
	w := newWorkshop(t, "")
	w.engine.SetBudget(30_000, BlockBytes)
	fill := func(b Block) (s *Session, last VerifiedTransaction, err error) {
		for s = w.draft(b); err == nil && s.Len() < 100; {
			last = w.spin(1000, 50_000)
			_, err = s.Run(last)
		}
		return s, last, err
	}
	s, _, err := fill(Block{})
	produced := s.Len()
	if s.Rollback(); err != ErrFull || produced > 10 {
		t.Errorf("a producer after %d calls: %v", produced, err)
	}
	s, _, err = fill(Block{Margin: 4})
	if s.Rollback(); !errors.Is(err, ErrUndecided) || s.Len() < 3*produced {
		t.Errorf("a verifier after %d calls: %v", s.Len(), err)
	}
	s, last, err := fill(Block{Merge: true})
	if err != ErrFull || !errors.Is(s.Exclude(last, FullCode), ErrUndecided) {
		t.Errorf("a merge excludes a call for the work of the others: %v", err)
	}
}

func TestAnErrorOnRowsThatThePlanChoosesIsNoVerdict(t *testing.T) {
	w := newWorkshop(t, "")
	overflow := w.tx("owner", "shop.distance", args{"x": int64(-1 << 63)})
	c, _, _, err := w.tree.Contract("shop")
	if err != nil {
		t.Fatal(err)
	}
	failed, err := w.tries(Block{}, overflow)
	if err != nil || failed.Code != fault.NumericOverflow {
		t.Fatalf("%+v, %v", failed, err)
	}
	ir.ProgramOf(c.Action("distance").Body[0].Query).Speculative = true
	if _, err := w.tries(Block{}, overflow); !NotAdmitted(err) || !fault.Is(err, failed.Code) || err.Error() != Explain(failed) {
		t.Errorf("a producer: %v", err)
	}
	if _, err := w.tries(Block{Merge: true}, overflow); !errors.Is(err, fault.Code(fault.Undecided)) {
		t.Errorf("a merge: %v", err)
	}
}

func TestDeclaredWorkIsPaidFor(t *testing.T) {
	w := newWorkshop(t, "")
	w.succeeds(w.deployTx("owner", "coin", `DIALECT 1;
CREATE TABLE aergo_fee (holder TEXT PRIMARY KEY, amount INTEGER NOT NULL);
CREATE ACTION payer(:account TEXT, :fee INTEGER) PUBLIC READONLY RETURNS (payer TEXT) AS BEGIN RETURN :account; END;
CREATE ACTION charge(:account TEXT, :payer TEXT, :to TEXT, :fee INTEGER) PRIVATE AS BEGIN INSERT INTO aergo_fee VALUES (:to, :fee); END;`, nil))
	priced := Block{Price: &Price{PerMillion: 1e6, Coin: "coin", Owner: w.person("owner").account, To: "payee"}}
	if r, err := w.tries(priced, w.spin(1000, 0)); err != nil || r.Fee != r.Gas || r.Gas > 100 {
		t.Errorf("the default limit: %+v, %v", r, err)
	}
	if r, err := w.tries(priced, w.spin(1000, DefaultGas+160_000)); err != nil || r.Fee != 10_000 || r.Gas != r.Fee {
		t.Errorf("a higher limit: %+v, %v", r, err)
	}
	if r, err := w.tries(Block{}, w.spin(1000, DefaultGas+160_000)); err != nil || r.Gas > 100 {
		t.Errorf("without a price: %+v, %v", r, err)
	}
}

func TestTheLongestValue(t *testing.T) {
	w := newWorkshop(t, "")
	photo := bytes.Repeat([]byte("tea "), MaxValue/4)
	shoot := w.tx("owner", "shop.shoot", args{"id": int64(400), "photo": photo})
	w.rules = 1
	if _, err := w.tries(Block{}, shoot); !NotAdmitted(err) || !fault.Is(err, fault.NeedsEngine2) {
		t.Errorf("engine 1: %v", err)
	}
	w.rules = 2
	for _, tx := range []VerifiedTransaction{shoot, w.tx("owner", "shop.grow", args{"by": int64(1)})} {
		s := w.draft(Block{})
		if r, err := s.Run(tx); err != nil || r.Status != StatusOK {
			t.Fatalf("%s: %s, %v", tx.header.Action, Explain(r), err)
		}
		w.commit(s)
	}
	r, err := w.tree.CallReadOnly(ReadCall{Contract: "shop", Action: "photo", Args: args{"id": int64(400)}, Block: Block{Engine: 2}})
	if err != nil || len(r.Rows) != 1 || !SameCell(r.Rows[0][0], photo) {
		t.Errorf("reading by an action: %s, %v", Explain(r), err)
	}
	rows, err := w.tree.Query(t.Context(), "SELECT "+strings.Repeat("id + kind, ", 50)+"photo FROM shop.part ORDER BY length(photo) DESC LIMIT 1")
	if err != nil || !rows.Next() || !SameCell(rows.Values()[50], photo) {
		t.Fatalf("reading by a query: %v", errors.Join(err, rows.Err()))
	}
	rows.Close()

	_, tooLong := New(w.request("owner", "shop", "shoot", args{"photo": append(photo, 0)}), w.person("owner").key, nil)
	r, _ = w.tries(Block{}, w.tx("owner", "shop.blank", args{"id": int64(1), "n": int64(MaxValue + 1)}))
	computed := fault.New(r.Code, "", "%s", Explain(r))
	_, huge := w.tries(Block{}, w.tx("owner", "shop.blank", args{"id": int64(1), "n": int64(1 << 30)}))
	for _, err := range []error{tooLong, computed, huge} {
		if !fault.Is(err, fault.TransactionLimit) || !strings.Contains(err.Error(), "16 MiB") {
			t.Errorf("a longer value: %v", err)
		}
	}
}
