// Package sourcemerge merges two sources of a contract that descend from one base.
//
// The unit of a change is a part: a top-level statement, or a column or constraint of a table. Tables and columns are known by their
// storage names, so a renamed one is still the same part. [SameNames] applies the renames of each side to the other. [Merge] takes each part from the side that changed it, and reports the parts
// that both sides changed differently. [Delta] and [Restore] let a deploy carry its base in few bytes.
//
// # Invariants
//
//   - The result of Merge is stored in the state, so every byte of it belongs to engine 2.
//   - The columns of ours keep their order, and new columns of theirs follow them. So the stored rows of ours stay valid.
//   - A comment that either side has added to a part that remains is in the result.
//   - Merge reads tokens only. The caller compiles the result.
package sourcemerge
