package sqltype

import (
	"slices"
	"testing"
)

func TestWholeWrites(t *testing.T) {
	updates := []WholeWrite{{Table: TableName{Name: "item"}}}
	deletes := []WholeWrite{{Table: TableName{Schema: "shop", Name: "item"}, Deletes: true}}
	for sql, want := range map[string][]WholeWrite{
		`delete from Shop."item" -- WHERE sku = 'tea'`:                         deletes,
		"WITH x AS (SELECT 1 WHERE true) DELETE FROM shop.item RETURNING sku;": deletes,
		"UPDATE item SET note = 'WHERE'":                                       updates,
		"UPDATE OR IGNORE item SET n = (SELECT n FROM old WHERE id = 1)":       updates,
		"UPDATE item SET n = old.n FROM old":                                   updates,
		"DELETE FROM item WHERE true":                                          nil,
		"INSERT INTO item VALUES (1) ON CONFLICT DO UPDATE SET n = 2":          nil,
		"SELECT 'DELETE FROM item'":                                            nil,
		"CALL shop.clear()":                                                    nil,
		"DELETE FROM":                                                          nil,
	} {
		if got := WholeWrites(sql); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", sql, got, want)
		}
	}
}
