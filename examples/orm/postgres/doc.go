// Package postgres has tests that use GORM and goose over pgx. DATABASE_URL names an empty schema, of a ledger's PostgreSQL port or of PostgreSQL.
package postgres
