package plaindb

import (
	"slices"
	"testing"
)

func TestMergeByColumn(t *testing.T) {
	const base = "CREATE TABLE t (a, b DEFAULT 'x,)', CHECK (a > 0))"
	for name, c := range map[string]struct{ ours, theirs, want string }{
		"two new columns": {
			"CREATE TABLE t (a, b DEFAULT 'x,)', c, CHECK (a > 0))", "CREATE TABLE t (a, d INT, b DEFAULT 'x,)', CHECK (a > 0))",
			"CREATE TABLE t (a, b DEFAULT 'x,)', c, d INT, CHECK (a > 0))",
		},
		"a drop beside a constraint": {
			"CREATE TABLE t (a, CHECK (a > 0))", "CREATE TABLE t (a, b DEFAULT 'x,)', CHECK (a > 0), UNIQUE (a))",
			"CREATE TABLE t (a, CHECK (a > 0), UNIQUE (a))",
		},
		"a rebuild that changes only quotes": {
			"CREATE TABLE t (a NOT NULL, b DEFAULT 'x,)', CHECK (a > 0))", `CREATE TABLE "t" ("a", "b" default 'x,)', CHECK ("a" > 0))`,
			"CREATE TABLE t (a NOT NULL, b DEFAULT 'x,)', CHECK (a > 0))",
		},
		"two defaults": {"CREATE TABLE t (a, b DEFAULT 'y', CHECK (a > 0))", "CREATE TABLE t (a, b DEFAULT 'Y', CHECK (a > 0))", ""},
	} {
		merged, conflicts, err := MergeByColumn(Empty+base+";\n", Empty+c.ours+";\n", Empty+c.theirs+";\n")
		switch {
		case err != nil:
			t.Errorf("%s: %v", name, err)
		case c.want == "" && !slices.Equal(conflicts, []string{"table t"}):
			t.Errorf("%s: the conflicts are %v", name, conflicts)
		case c.want != "" && (len(conflicts) > 0 || merged != Empty+c.want+";\n"):
			t.Errorf("%s: %s has the conflicts %v", name, merged, conflicts)
		}
	}
}

// If one side has not changed a declaration, the merge has the parts of the other.
func FuzzMergeTable(f *testing.F) {
	f.Add("CREATE TABLE t (a, b DEFAULT ',', CONSTRAINT c CHECK (a IN (1, 2))) STRICT", "CREATE TABLE t (a /* ) */, [b c])")
	f.Add("CREATE TABLE t (,)", "CREATE VIRTUAL TABLE t USING fts5 (a)")
	f.Fuzz(func(t *testing.T, base, ours string) {
		_, isTable := declarationOf(base)
		parts, isAlsoTable := declarationOf(ours)
		if _, ok := mergeTable(base, ours, base, false); ok != (isTable && isAlsoTable) {
			t.Errorf("%q with the parts %q has a conflict with its base %q", ours, parts.items, base)
		}
	})
}
