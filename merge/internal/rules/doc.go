// Package rules applies the MERGE RULE of a contract to one cell that both sides have changed.
//
// With the rule DELTA, a stock that went from 10 to 7 on one side and to 8 on the other becomes 5. Without a rule, the cell is a conflict.
// The consistent merge asks [Rule.Settle] about every such cell, so its results belong to the engine and must not change. Restating asks it
// about each cell that would otherwise stop the merge.
package rules
