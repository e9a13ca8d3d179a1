package sqltext

import (
	"slices"
	"testing"
)

func TestMigrationBlocks(t *testing.T) {
	const branching = " IF a THEN UPDATE t SET a = CASE a WHEN 1 THEN 2 END; END IF; "
	for source, want := range map[string][]MigrationBlock{
		"migration from 1 as begin end; MIGRATION FROM 2 AS BEGIN" + branching + "END;":        {{1, " "}, {2, branching}},
		"MERGE RULE ON t (begin) USE MAX; MIGRATION FROM 3 AS BEGIN REQUIRE 1; END;":           {{3, " REQUIRE 1; "}},
		"CREATE VIEW v AS SELECT migration FROM t AS begin; -- MIGRATION FROM 1 AS BEGIN END;": nil,
		"MIGRATION FROM 1 AS BEGIN": nil,
	} {
		if got := MigrationBlocks(source); !slices.Equal(got, want) {
			t.Errorf("%s: got %+v", source, got)
		}
	}
}

func TestSameSchema(t *testing.T) {
	for source, want := range map[string]bool{
		"CREATE TABLE t(a TEXT); -- a comment":                                   true,
		"MIGRATION FROM 1 AS BEGIN DELETE FROM t; END; CREATE TABLE t (a TEXT);": true,
		"CREATE TABLE t (b TEXT);":                                               false,
	} {
		if got := SameSchema("CREATE TABLE t (a TEXT);", source); got != want {
			t.Errorf("%s: got %v", source, got)
		}
	}
}
