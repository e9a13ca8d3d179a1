package plaindb

import "slices"

// Without a write-ahead log, a reader keeps the application from committing. So the comparison of such a file either reads a copy, or, if
// little has changed, reads at once all that it will be asked.

const (
	// briefCost is the number of rows and pages that a comparison reads while the application waits.
	briefCost = 5000
	// briefSize is the number of bytes that its changes may have.
	briefSize = 4 << 20
)

// findings are the results of a comparison that has no connection any more.
type findings struct {
	rows       []RowChange
	mismatches []Mismatch
	isEmptied  bool
	ranges     Ranges
	fileSize   int
}

// spend announces that some rows and pages will be read. No statement may be running, because the connection can change.
func (c *Comparison) spend(cost int) error {
	if c.survey.spent += cost; c.survey.spent <= briefCost {
		return nil
	}
	return c.leaveFile()
}

// spendOnWhole is spend for all rows of a table.
func (c *Comparison) spendOnWhole(t *Table) error {
	size, isCounted := c.survey.sizes[t]
	if !isCounted {
		return c.leaveFile()
	}
	stored, err := c.Old.countRows(t)
	if err != nil {
		return err
	}
	return c.spend(size + stored)
}

// leaveFile goes on with a copy, if the connection keeps the application from writing.
func (c *Comparison) leaveFile() error {
	s := c.survey
	if s.Copy == nil {
		return nil
	}

	s.pages.Release()
	conn, err := s.Copy()
	if err != nil {
		return err
	}
	c.conn, s.Conn, s.Copy = conn, conn, nil
	s.pages.MoveTo(conn)
	return nil
}

// detach ends the use of a connection that keeps the application from writing.
func (c *Comparison) detach() error {
	if err := c.spendOnRest(); err != nil || c.survey.Copy == nil {
		return err
	}

	found, err := c.findAll()
	switch {
	case err == nil:
		c.found = found
		return nil
	case !c.conn.InTransaction(): // a copy could have other pages
		return err
	}
	return c.leaveFile() // whoever asks for the result that has failed gets the error from the copy
}

// spendOnRest is spend for the dropped tables, and for those whose formulas are checked in all rows.
func (c *Comparison) spendOnRest() error {
	for _, t := range c.Old.Tables {
		if c.New.Table(t.Name) != nil {
			continue
		}
		stored, err := c.Old.countRows(t)
		if err != nil {
			return err
		}
		if err := c.spend(stored); err != nil {
			return err
		}
	}

	for _, t := range c.New.Tables {
		keys, areKnown := c.rowsToCheck(t)
		checksFew := areKnown && (len(keys) == 0 || !slices.ContainsFunc(t.formulas, formula.isIndex))
		if checksFew || len(t.formulas) == 0 {
			continue
		}
		if err := c.spendOnWhole(t); err != nil {
			return err
		}
	}
	return nil
}

func (c *Comparison) findAll() (found *findings, err error) {
	found = &findings{}
	if found.rows, _, err = c.collect(briefSize); err != nil {
		return nil, err
	}
	if found.mismatches, err = c.Mismatches(); err != nil {
		return nil, err
	}
	if found.isEmptied, err = c.Emptied(); err != nil {
		return nil, err
	}
	if found.ranges, err = c.Ranges(); err != nil {
		return nil, err
	}
	found.fileSize, err = c.FileSize()
	return found, err
}
