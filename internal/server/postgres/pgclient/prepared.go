package pgclient

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// maxPrepared is the size of all named prepared statements of a session, in bytes.
const maxPrepared = 8 << 20

// Prepared is a statement of Parse or PREPARE.
type Prepared struct {
	Statement // nil if it is empty
	Signature
	Memory int // an estimate in bytes

	size      int
	announced bool     // columns is set
	columns   []Column // of every portal and row
}

// Prepare gives a name to a statement, which may be nil. The empty name can be given again. size is the length of the text that it keeps in memory.
func (c *Client) Prepare(name string, st Statement, size int, declared []uint32) (err error) {
	p := &Prepared{Statement: st, size: len(name) + size, announced: st == nil}
	if name != "" {
		total := p.size
		for otherName, other := range c.prepared {
			if otherName != "" {
				total += other.size + 4*len(other.Params) + 32*len(other.columns)
			}
		}
		if c.prepared[name] != nil {
			return NewError("42P05", "there is a prepared statement "+name+" already", "")
		} else if total > maxPrepared {
			return NewError("53200", "the session has too many prepared statements", "DEALLOCATE ALL;")
		}
	}
	if st != nil {
		if p.Signature, err = st.Prepare(declared); err != nil {
			return err
		}
		p.Memory = p.size + aergosql.CountTokens(st.String())*membudget.PerParsedToken
	}

	c.forget(name)
	if err := c.memory.prepared.Grow(p.Memory); err != nil {
		return err
	}
	c.prepared[name] = p
	return nil
}

// Prepared returns a prepared statement by its name.
func (c *Client) Prepared(name string) (*Prepared, error) {
	if p := c.prepared[name]; p != nil {
		return p, nil
	}
	return nil, NewError("26000", "there is no prepared statement "+name, "")
}

// Deallocate forgets a prepared statement.
func (c *Client) Deallocate(name string) error {
	_, err := c.Prepared(name)
	c.forget(name)
	return err
}

func (c *Client) forget(name string) {
	if p := c.prepared[name]; p != nil {
		c.memory.prepared.Shrink(c.memory.prepared.Size() - p.Memory)
		delete(c.prepared, name)
	}
}

// DeallocateAll forgets all prepared statements.
func (c *Client) DeallocateAll() {
	clear(c.prepared)
	c.memory.prepared.Release()
}

// errOtherColumns has PostgreSQL's words, by which drivers know that they must prepare the statement again.
var errOtherColumns = NewError("0A000", "cached plan must not change result type", "Prepare the statement again.")

// Announce returns the columns of the statement. A client decodes all later rows by them. So if a contract has changed since the first call, the
// statement must still have the same columns.
func (p *Prepared) Announce() ([]Column, error) {
	if p.announced && p.columns == nil {
		return nil, nil
	}
	columns, err := p.Columns()
	if err != nil {
		return nil, err
	} else if p.announced && !slices.EqualFunc(columns, p.columns, Column.equal) {
		return nil, errOtherColumns
	}
	p.announced, p.columns = !p.Varies, columns
	return columns, nil
}

// Start runs the statement after Announce. Its rows get the announced columns.
func (p *Prepared) Start(args []any) (*Result, error) {
	a, err := p.Run(args)
	if err != nil || a.Columns == nil || a.Copy != nil {
		return a, err
	} else if len(a.Columns) != len(p.columns) {
		a.Close()
		return nil, errOtherColumns
	}
	a.Columns = p.columns
	return a, nil
}
