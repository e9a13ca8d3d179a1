package pgclient

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// MaxOpen is how many cursors, and how many portals, a session can have.
const MaxOpen = 32

// ErrTooManyOpen is the error for one more than MaxOpen.
var ErrTooManyOpen = NewError("53200", fmt.Sprintf("%d queries have unread rows", MaxOpen), "Close some of them.")

// Cursor is a query with a name. It only moves forward.
type Cursor struct {
	*Result
	name string
	hold bool // WITH HOLD
	held bool // and its transaction has committed
}

// Declare makes a cursor from the result of open.
func (c *Client) Declare(name string, hold bool, open func() (*Result, error)) (*Result, error) {
	if _, err := c.Cursor(name); err == nil {
		return nil, NewError("42P03", "there is a cursor "+name+" already", "CLOSE it first.")
	} else if len(c.cursors) == MaxOpen {
		return nil, ErrTooManyOpen
	}
	a, err := open()
	if err != nil {
		return nil, err
	}
	c.Use(a)
	c.cursors = append(c.cursors, &Cursor{Result: a, name: name, hold: hold})
	return Tag("DECLARE CURSOR"), nil
}

// Cursor returns a cursor by its name.
func (c *Client) Cursor(name string) (*Cursor, error) {
	if a := slicesx.Find(c.cursors, func(a *Cursor) bool { return a.name == name }); a != nil {
		return a, nil
	}
	return nil, NewError("34000", "there is no cursor "+name, "")
}

// HasCursors reports whether a cursor is open.
func (c *Client) HasCursors() bool { return len(c.cursors) > 0 }

// Fetch returns or skips (move) the next rows of a cursor: at most so many, or all for -1.
func (c *Client) Fetch(a *Cursor, most int64, move bool) (*Result, error) {
	c.Use(a.Result)
	part := *a.Result
	part.Tag, part.Count, part.Close = "FETCH", true, func() {}
	part.Next = func() ([]any, error) {
		if most == 0 {
			return nil, nil
		}
		most--
		return a.Next()
	}
	for n := 0; move; n++ {
		if row, err := part.Next(); row == nil || err != nil {
			return Tag(fmt.Sprint("MOVE ", n)), err
		}
	}
	return &part, nil
}

// CloseCursor closes a cursor by its name.
func (c *Client) CloseCursor(name string) error {
	named, err := c.Cursor(name)
	c.closeCursorsIf(func(a *Cursor) bool { return a == named })
	return err
}

// CloseCursors closes all cursors.
func (c *Client) CloseCursors() { c.closeCursorsIf(func(*Cursor) bool { return true }) }

// MarkCursors returns a function that closes the cursors that are declared from now on.
func (c *Client) MarkCursors() (closeLater func()) {
	earlier := slices.Clone(c.cursors)
	return func() { c.closeCursorsIf(func(a *Cursor) bool { return !slices.Contains(earlier, a) }) }
}

func (c *Client) closeCursorsIf(ends func(*Cursor) bool) {
	c.cursors = slices.DeleteFunc(c.cursors, func(a *Cursor) bool {
		if !ends(a) {
			return false
		}
		a.Close()
		a.Result = nil // a savepoint may still know the cursor
		return true
	})
}
