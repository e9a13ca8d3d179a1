// Package auditreport writes the reports of aergo verify --report, which the auditor signs.
//
// [Text] summarizes a whole replica. A [Report] lists what happened on one branch in a period, with values:
//
//	NewRecipe   resolves the user's names and times to ids
//	Compute     reads the Report of a Recipe from a verified ledger
//	Format      writes it as HTML or as a workbook, with the Recipe inside
//	Check       computes a file again from its Recipe, and compares all of it
//
// Invariant: a Report depends only on its Recipe and on signed data that the Recipe names. It must not depend on the clock, the time
// zone, local names, or later blocks.
package auditreport
