package sqltext

import "slices"

// migrationTables are the tables into which common tools insert a row for each migration, in its transaction.
var migrationTables = []string{
	"__drizzle_migrations", "django_migrations", "doctrine_migration_versions", "flyway_schema_history", "goose_db_version",
	"knex_migrations", "kysely_migration", "migrations", "schema_migrations", "sequelizemeta",
}

// IsMigrationTable tells whether a migration tool lists what it has run in a table with this name, which is in small letters.
func IsMigrationTable(name string) bool { return slices.Contains(migrationTables, name) }
