package compiler

import "slices"

// mayScan tells from its words whether the statement in a range of tokens may read tables.
func (c *compiler) mayScan(from, to int) bool {
	for i := from; i < to; i++ {
		word := c.Upper(i)
		if slices.Contains([]string{"FROM", "UPDATE", "DELETE"}, word) || word == "IN" && !c.Op(i+1, "(") {
			return true
		}
	}
	return false
}
