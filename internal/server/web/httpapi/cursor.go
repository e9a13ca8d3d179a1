package httpapi

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc64"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A cursor is a position in the result of a query. It names the block, so it stays valid after writes, after a restart and on every replica.
type cursor struct {
	Block objectstore.Hash
	Rows  int64  // that come before the position
	Sum   uint64 // checksum of the query and those rows
}

func parseCursor(text string) (c cursor, err error) {
	b, err := base64.RawURLEncoding.DecodeString(text)
	if n, _ := binary.Decode(b, binary.BigEndian, &c); err != nil || n != len(b) || c.Rows < 1 {
		return c, fault.New(fault.InvalidArgument, "Pass the field next of the previous page.", "%.80q is not a page of a query", text)
	}
	return c, nil
}

func (c cursor) String() string {
	b, _ := binary.Append(nil, binary.BigEndian, c) // it has a fixed size
	return base64.RawURLEncoding.EncodeToString(b)
}

func (c *cursor) pass(row string) { c.Rows, c.Sum = c.Rows+1, checksum(c.Sum, row) }

func checksum(sum uint64, text string) uint64 {
	return crc64.Update(sum, crc64.MakeTable(crc64.ECMA), []byte(text))
}

// A pager writes one page of a query. To reach a cursor it must run the query from the first row, so it then reads ahead for the following pages.
type pager struct {
	*list
	asked  Query
	params []any
	limit  int
	at     cursor
}

// page writes up to q.Limit rows, from the cursor q.Page on.
func (l *list) page(ctx context.Context, q Query, params []any) (err error) {
	p := &pager{list: l, asked: q, params: params, limit: cmp.Or(q.Limit, defaultPage)}
	if q.Page != "" {
		if p.at, err = parseCursor(q.Page); err != nil {
			return err
		}
		q.At = p.at.Block.String()
	} else {
		p.at.Sum = checksum(0, p.identity())
	}
	if p.at.Block, err = l.view.Ledger().Resolve(q.At); err != nil {
		return err
	}
	rights, err := l.Repository.Ledger().DD().Head()
	if err != nil {
		return err
	}
	rules, err := l.RulesAt()
	if err != nil {
		return err
	}
	key := aheadKey{rights.Block().ID, rules, l.Account, sha256.Sum256([]byte(p.identity())), p.at}
	rest := l.ahead.take(key, p.limit)
	if rest != nil {
		err = p.fromMemory(rest)
	} else {
		rest = &readAhead{pool: &l.ahead.memory, client: l.sender}
		err = p.fromQuery(ctx, rest)
	}
	if err != nil || rest.ends && len(rest.rows) == 0 {
		rest.release()
		return err
	}
	key.at, l.end = p.at, fmt.Sprintf("\n],\"next\":%q}\n", p.at)
	l.ahead.keep(key, rest)
	return nil
}

// identity returns the query with its parameters.
func (p *pager) identity() string {
	return fmt.Sprintf("%q %#v %t", p.asked.SQL, p.params, p.asked.Binary)
}

func (p *pager) send(row string) error {
	p.at.pass(row)
	return p.line(row)
}

func (p *pager) fromMemory(rest *readAhead) error {
	err := p.rowsHead(p.at.Block, rest.columns)
	for ; err == nil && p.entries < p.limit && len(rest.rows) > 0; rest.rows = rest.rows[1:] {
		err = p.send(rest.rows[0])
	}
	return err
}

func (p *pager) fromQuery(ctx context.Context, rest *readAhead) error {
	rows, err := p.view.Query(ctx, p.at.Block.String(), p.asked.SQL, p.params...)
	if err != nil {
		return err
	}
	defer rows.Close()
	rest.columns = rows.Columns()
	var row string
	next := func() bool {
		if err != nil || !rows.Next() {
			rest.ends, err = true, cmp.Or(err, rows.Err())
			return false
		}
		row, err = p.asked.rowJSON(rest.columns, rows)
		return err == nil
	}
	skipped := cursor{Block: p.at.Block, Sum: checksum(0, p.identity())}
	for skipped.Rows < p.at.Rows && next() {
		skipped.pass(row)
	}
	if err == nil && skipped != p.at {
		return fault.New(fault.InvalidArgument, "Send the same sql and params for each page, with an ORDER BY that leaves no ties.", "the query no longer begins with the rows of the earlier pages")
	}
	for err = cmp.Or(err, p.rowsHead(p.at.Block, rest.columns)); p.entries < p.limit && next(); {
		err = p.send(row)
	}
	for next() {
		if int64(len(rest.rows)) >= aheadFactor*skipped.Rows || !rest.add(row) {
			break
		}
	}
	return err
}
