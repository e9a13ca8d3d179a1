// Package model has the values that the stages of a merge pass to one another: the terms, the picked transactions and their outcomes, and
// conflicts and choices. Package merge has the same names, so programs need not import this package. Its documentation shows their members.
//
// It is for tools that study a merge. To merge a branch, most programs use package aergo, at github.com/aergo-git/aergo-git.
package model
