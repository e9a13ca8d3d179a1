package pgsqlite

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// indexKeys returns the keys of an index. SQLite names their columns, and package pgschema has their expressions.
func (k *catalog) indexKeys(schema *sqlite.Conn, c *sqlcontract.Contract, table, index string) []pgschema.IndexKey {
	var keys []pgschema.IndexKey
	for i, row := range k.rows(schema, "SELECT name FROM pragma_index_info(?)", index) {
		if column, isColumn := row[0].(string); isColumn {
			keys = append(keys, pgschema.IndexKey{Column: column})
			continue
		}
		key, err := describedKey(c, table, index, i)
		if err != nil {
			k.err = err
			return nil
		}
		keys = append(keys, key)
	}
	return keys
}

// describedKey returns key i of a CREATE INDEX. It takes the stored names of the table and the index.
func describedKey(c *sqlcontract.Contract, table, index string, i int) (pgschema.IndexKey, error) {
	schema, err := pgschema.Of(c)
	if err != nil {
		return pgschema.IndexKey{}, err
	}

	// The indexes of a described table end with those of its CREATE INDEX statements, in the order of the contract's objects.
	created := createdIndexes(c, table)
	position := slices.Index(created, aergosql.Fold(index))
	for _, t := range schema.Tables {
		isTable := aergosql.Fold(cmp.Or(t.Stored, t.Name)) == aergosql.Fold(table)
		if !isTable || position < 0 {
			continue
		}
		keys := t.Indexes[len(t.Indexes)-len(created)+position].Keys
		if i < len(keys) {
			return keys[i], nil
		}
	}
	return pgschema.IndexKey{Expression: unknownExpression}, nil
}

// unknownExpression is shown for an expression that the description lacks, as on the table behind a sequence.
const unknownExpression = "???"

// createdIndexes returns the names of the CREATE INDEX statements of a table, in small letters.
func createdIndexes(c *sqlcontract.Contract, table string) (names []string) {
	for _, o := range c.Schema {
		if o.Type == "index" && aergosql.Fold(o.Table) == aergosql.Fold(table) {
			names = append(names, aergosql.Fold(o.Name))
		}
	}
	return names
}

// keyText writes a key as the definition of its index has it.
func keyText(key pgschema.IndexKey) string {
	if key.Column != "" {
		return key.Column
	}
	w := words(key.Expression)
	isEnclosed := w.op(0, "(") && w.close(0) == len(w)-1
	if isEnclosed || w.isCall() {
		return key.Expression
	}
	return "(" + key.Expression + ")"
}

// keyName returns the name of the column that an index has for a key.
func keyName(key pgschema.IndexKey) string {
	if w := words(key.Expression); w.isCall() {
		return w[0].name()
	}
	return cmp.Or(key.Column, "expr")
}

// isCall reports whether the words are one call of a function.
func (w wordList) isCall() bool { return w.upper(0) != "" && w.op(1, "(") && w.close(1) == len(w)-1 }

// keyType returns the type of a key of a table. An expression counts as a text.
func (k *catalog) keyType(table int64, key pgschema.IndexKey) *pgvalue.Type {
	rows := k.rows(k.Conn, "SELECT atttypid FROM pg_catalog.pg_attribute WHERE attrelid = ? AND attname = ?", table, key.Column)
	if len(rows) == 0 {
		return pgvalue.Text
	}
	return pgvalue.WithOID(uint32(rows[0][0].(int64)))
}
