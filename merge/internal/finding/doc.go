// Package finding describes what is wrong with a merge, and has the one table that says whether the merge stops for it or lists it.
//
// See [Finding.Stops].
package finding
