// Package orm has tests that use GORM, goose and sqlx on a plain database. Only their connection differs from SQLite.
// It is a module of its own, so that aergo-git does not depend on them.
package orm
