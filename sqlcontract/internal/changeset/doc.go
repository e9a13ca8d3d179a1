// Package changeset holds the changed rows of a block with little memory. An [Arena] has their bytes, an [Index] finds them by key, an
// [Overlay] lays them over a state, and a [Leaf] is their form in a change list. None of these copies a row that another one has.
package changeset
