// Package statement has the names under which package merge finds the MIGRATION blocks of a contract.
package statement

import (
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
)

// A Migration is a MIGRATION block of a contract.
type Migration = *sqltype.Migration

// Migrations is [sqltype.Migrations].
func Migrations(source string) []Migration { return sqltype.Migrations(source) }

// SameSchema is [sqltext.SameSchema].
func SameSchema(a, b string) bool { return sqltext.SameSchema(a, b) }
