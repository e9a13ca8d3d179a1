package rules_test

import (
	"database/sql"
	"database/sql/driver"
	"encoding/json"
	"fmt"
	"io"
	"testing"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sqldriver"
)

const (
	insertDoc = "INSERT INTO shop.doc (id, seal, body) VALUES (1, ?1, ?1)"
	callPut   = "CALL shop.put(?1, body => ?1)"
)

func put(value any) repo.Call {
	return repo.Call{Contract: "shop", Action: "put", Args: map[string]any{"seal": value, "body": value}}
}

// A store passes a value to a method, for the seal and the body of a doc. finish does what remains after the method
// has returned, or is nil.
type store func(s *shop, value any) (finish func())

func (s *shop) callLater(call repo.Call) func() {
	return func() { must(s.Call(ctx, s.key, call)) }
}

func (s *shop) runLater(q request.Request) func() {
	return func() { check(must(s.Run(ctx, s.key, q))[0].Err) }
}

func execStore(statement string) store {
	return func(s *shop, value any) func() {
		must(s.Exec(ctx, s.key, "", statement, value))
		return nil
	}
}

func transactionStore(statement string) store {
	return func(s *shop, value any) func() {
		tx := must(s.Begin("", s.owner))
		check(must(tx.Query(ctx, s.Repository, statement, value)).Close())
		return func() { must(tx.Commit(ctx, s.Repository, s.key)) }
	}
}

var stores = map[string]store{
	"Node.Exec":                   execStore(insertDoc),
	"Node.Exec of a SELECT":       execStore("INSERT INTO shop.doc (id, seal, body) SELECT 1, ?1, ?1"),
	"Transaction.Query":           transactionStore(insertDoc),
	"Transaction.Query of a CALL": transactionStore(callPut),
	"Node.Call": func(s *shop, value any) func() {
		must(s.Call(ctx, s.key, put(value)))
		return nil
	},
	"Node.Typed": func(s *shop, value any) func() { return s.callLater(must(s.Typed(ctx, "", insertDoc, value))) },
	"Node.ParsedCall": func(s *shop, value any) func() {
		return s.callLater(must(s.ParsedCall(ctx, "", must(sqlcontract.ParseCall(callPut)), value)))
	},
	"Node.Ask": func(s *shop, value any) func() { return s.runLater(must(s.Ask(ctx, s.key, put(value), "")).Request) },
	"Node.CallAhead": func(s *shop, value any) func() {
		status, _, err := s.CallAhead(ctx, s.key, put(value))
		check(err)
		return s.runLater(status.Request)
	},
	"Node.SignFor": func(s *shop, value any) func() {
		node := s.Node(s.key)
		signed := must(node.SignFor(ctx, s.key, put(value)))
		return func() { check(must(node.CallFor(ctx, s.owner, signed, repo.CallOptions{})).Err) }
	},
	"Writer.Add": func(s *shop, value any) func() {
		writer, call := must(s.NewWriter(s.key, "", 0, nil)), put(value)
		check(writer.Add(ctx, 1, call))
		clear(call.Args)
		return func() { check(writer.Close(ctx)) }
	},
	"the driver": func(s *shop, value any) func() {
		tx := must(s.db(sqldriver.Options{}).Begin())
		must(tx.Exec(insertDoc, value))
		return func() { check(tx.Commit()) }
	},
}

func echo(value any) repo.Call {
	return repo.Call{Contract: "shop", Action: "echo", Args: map[string]any{"body": value}}
}

func rowsOf(receipt sqlcontract.Receipt) *sqlcontract.Rows {
	return sqlcontract.Answer{Columns: receipt.Columns, Rows: receipt.Rows}.Result(ctx)
}

// echoes has the methods that only read. Each returns its argument in rows that have not been read yet.
var echoes = map[string]func(s *shop, value any) *sqlcontract.Rows{
	"Node.Query": func(s *shop, value any) *sqlcontract.Rows {
		return must(s.Query(ctx, "", "SELECT :v", sqlcontract.Named{Name: "v", Value: value}))
	},
	"Node.CallReadOnly": func(s *shop, value any) *sqlcontract.Rows {
		return rowsOf(must(s.CallReadOnly(ctx, "", s.owner, echo(value))))
	},
	"Transaction.Peek": func(s *shop, value any) *sqlcontract.Rows {
		return must(must(s.Begin("", s.owner)).Peek(ctx, s.Repository, "SELECT ?", value))
	},
	"Transaction.QueryBefore": func(s *shop, value any) *sqlcontract.Rows {
		tx := must(s.Begin("", s.owner))
		defer tx.Rollback()
		earlier := *tx
		return must(tx.QueryBefore(ctx, s.Repository, &earlier, "SELECT ?", value))
	},
	"Transaction.CallReadOnly": func(s *shop, value any) *sqlcontract.Rows {
		tx := s.selling()
		defer tx.Rollback()
		return rowsOf(must(tx.CallReadOnly(ctx, s.Repository, echo(value))))
	},
}

func TestEveryMethodThatTakesValuesIsTried(t *testing.T) {
	receivers := map[string]any{"Node": repo.Node{}, "Transaction": &repo.Transaction{}, "Writer": &repo.Writer{}}
	for typeName, receiver := range receivers {
		for _, m := range methodsOf(receiver) {
			name := typeName + "." + m.name
			takesValues := takes[any](m) || takes[[]any](m) || takes[map[string]any](m)
			takesCall := takes[repo.Call](m) || takes[repo.RequestBody](m)
			tried := stores[name] != nil || echoes[name] != nil
			if (takesValues || takesCall) && !tried && !m.isIn("ProveRow") { // see TestValuers
				t.Errorf("%s takes Go values: add it to stores or echoes", name)
			}
		}
	}
}

type namedBytes []byte

// valuer has a Value method with a pointer receiver.
type valuer struct {
	value any
	err   error
}

func (v *valuer) Value() (driver.Value, error) { return v.value, v.err }

func TestBytesAreTheSameAtEveryMethod(t *testing.T) {
	buffer := make([]byte, 3)
	values := []struct {
		value      any
		seal, body string
	}{
		{buffer, "[1 2 3]", "[1 2 3]"},
		{&buffer, "[1 2 3]", "[1 2 3]"},
		{namedBytes(buffer), "[1 2 3]", "[1 2 3]"},
		{&valuer{value: buffer}, "[1 2 3]", "[1 2 3]"},
		{[]byte{}, "[]", "[]"},
		{[]byte(nil), "[]", "<nil>"},
		{json.RawMessage(nil), "[]", "<nil>"},
	}
	for _, dialect := range []int{1, 2} {
		s := newShopIn(t, dialect)
		for _, v := range values {
			what := fmt.Sprintf(" with a %T in dialect %d", v.value, dialect)
			for name, store := range stores {
				copy(buffer, []byte{1, 2, 3})
				finish := store(s, v.value)
				clear(buffer)
				if finish != nil {
					finish()
				}

				copy(buffer, []byte{1, 2, 3})
				s.wantRow(name+what, "["+v.seal+" "+v.body+"]", "SELECT seal, body FROM shop.doc WHERE seal = ?", v.value)
				must(s.Exec(ctx, s.key, "", "DELETE FROM shop.doc WHERE seal = ?", v.value))
			}
			for name, echo := range echoes {
				copy(buffer, []byte{1, 2, 3})
				rows := echo(s, v.value)
				clear(buffer)
				if got := fmt.Sprint(firstRow(rows)[0]); got != v.body {
					t.Errorf("%s gives %s, want %s", name+what, got, v.body)
				}
			}
		}
		must(s.Verify(ctx, audit.Options{Full: true}))
	}
}

func TestValuers(t *testing.T) {
	s := newShop(t)
	tea, price := sql.NullString{String: "tea", Valid: true}, decimal.New(150, 2)
	s.wantRow("a text", "[100]", "SELECT n FROM shop.stock WHERE sku = ?", tea)
	s.wantRow("NULL", "[<nil> <nil>]", "SELECT ?, ?", sql.NullInt64{}, (*sql.NullString)(nil))
	s.wantRow("a decimal", "[3.00]", "SELECT ? * 2", &price)
	must(s.ProveRow(ctx, s.key, "main", "shop", "stock", []any{tea}))

	broken := &valuer{err: io.ErrUnexpectedEOF}
	wantError(t, "Query", errorOf(s.Query(ctx, "", "SELECT ?", broken)), broken.err)
	wantError(t, "Exec", errorOf(s.Exec(ctx, s.key, "", insertDoc, broken)), broken.err)
	wantError(t, "Call", errorOf(s.Call(ctx, s.key, put(broken))), broken.err)

	endless := &valuer{}
	endless.value = endless
	wantError(t, "a cycle", errorOf(s.Query(ctx, "", "SELECT ?", endless)), repo.ErrRefused)
}

func TestANilSliceInAnUpdate(t *testing.T) {
	s := newShop(t)
	must(s.Call(ctx, s.key, put([]byte{7})))
	var none []byte
	must(s.Exec(ctx, s.key, "", "UPDATE shop.doc SET seal = coalesce(?, seal), body = ?", none, none))
	s.wantRow("coalesce", "[[7] <nil>]", "SELECT seal, body FROM shop.doc")
	must(s.Exec(ctx, s.key, "", "UPDATE shop.doc SET seal = CAST(? AS BLOB)", none))
	s.wantRow("a cast", "[[]]", "SELECT seal FROM shop.doc WHERE seal = $2 AND body IS $1", none, none)
}
