package compiler

import (
	"errors"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// textAsName finds a 'text' that SQLite uses as a name, and gives its offset or -1. SQLite accepts
// 'main'.t, but for our lexer 'main' is a text, so checks of names would miss it. A blob can
// replace every text that is a value, but no name. So textAsName replaces the texts by blobs and
// lets SQLite prepare the statement. sql must be valid.
func (c *compiler) textAsName(sql string) int {
	var b strings.Builder
	texts := map[int]int{} // offset of the blob -> offset of the text in sql
	for _, t := range aergosql.Lex(sql) {
		if t.Kind != aergosql.String {
			b.WriteString(sql[t.Start:t.End])
			continue
		}
		b.WriteByte(' ')
		texts[b.Len()] = t.Start
		b.WriteString("x'' ")
	}
	if len(texts) == 0 {
		return -1
	}
	st, _, err := c.conn.Prepare(b.String())
	if st != nil {
		st.Finalize()
	}
	if e, ok := errors.AsType[*sqlite.Error](err); ok && strings.Contains(e.Message, "syntax error") {
		if at, ok := texts[e.Offset]; ok {
			return at
		}
	}
	return -1
}

// readable refuses a contract that queries could not read. It opens the schema as queries do, at
// the head and at an older block, and prepares a SELECT from each table and view.
func (c *compiler) readable() error {
	of := func(string) (*ir.Contract, error) { return c.contract, nil }
	for _, on := range []schemaSource{compiledSchema{c}, statetable.NewReader(prolly.Empty(nil), of)} {
		if err := c.readableOn(on); err != nil {
			return err
		}
	}
	return nil
}

// A schemaSource shows a contract's tables to the connection of a query.
type schemaSource interface {
	Prepare(conn *sqlite.Conn) error
	Attach(conn *sqlite.Conn, name string) (bool, error)
}

func (c *compiler) readableOn(on schemaSource) (err error) {
	conn, err := sqlite.Open(":memory:", sqlite.Options{NoPreupdate: true})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	if err := sqlfunc.Add(conn); err != nil {
		return err
	}
	name := c.contract.Name
	if err := on.Prepare(conn); err != nil {
		return err
	}
	if _, err := on.Attach(conn, name); err != nil {
		return c.unreadable(err, 0, len(c.Tokens))
	}
	for _, o := range c.objects {
		if o.Type != "table" && o.Type != "view" {
			continue
		}
		st, _, err := conn.Prepare("SELECT * FROM " + aergosql.Name(name) + "." + aergosql.Name(o.Name))
		if err != nil {
			return c.unreadable(err, o.from, o.to)
		}
		st.Finalize()
	}
	return nil
}

// unreadable explains why a query could not read the object that the given tokens create.
func (c *compiler) unreadable(err error, from, to int) error {
	var e *sqlite.Error
	if !errors.As(err, &e) {
		return err
	}
	at := c.Tokens[from].Start
	if i := c.findWord(from, to, lastName(e.Message)); i >= 0 {
		at = c.Tokens[i].Start
	}
	next := "remove what the message names"
	switch {
	case strings.Contains(e.Message, "already in use"):
		next = "give the contract another name"
	case strings.Contains(e.Message, "no such index"):
		next = "leave INDEXED BY out, because older blocks have no indexes"
	}
	return c.Fail(fault.InvalidSchema, at, next, "queries could not read the contract: %s", e.Message)
}

// compiledSchema lets queries read the compiler's scratch database like the file of a branch's
// head.
type compiledSchema struct{ *compiler }

func (s compiledSchema) Prepare(*sqlite.Conn) error { return nil }

func (s compiledSchema) Attach(conn *sqlite.Conn, name string) (bool, error) {
	s.conn.SetAuthorizer(nil)
	defer s.conn.SetAuthorizer(s.auth.Authorize)
	if err := conn.AttachCopy(name, s.conn); err != nil {
		return false, err
	}
	return true, conn.Exec("SELECT 1 FROM " + aergosql.Name(name) + ".sqlite_schema")
}
