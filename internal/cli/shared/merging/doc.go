// Package merging runs a merge or a step of a review for a command, asks the user about it, and prints the result.
package merging
