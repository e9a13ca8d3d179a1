// Package filemerge merges the plain databases that the source has changed.
//
// Their commits have rows and no statements. A [Merger] reads the versions of a [File] and what has happened between them, and gives both to
// package plainmerge, which follows the rows. It signs nothing.
package filemerge
