// Package verdict tells from a header whether a transaction is an edit, and from a receipt what a merge has done with it.
//
// A picked block excludes a restated edit with AG0750 and one of a few texts. These texts are part of the format.
package verdict
