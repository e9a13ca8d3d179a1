package sqltext

import (
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// A MigrationBlock is MIGRATION FROM n AS BEGIN … END in the source of a contract.
type MigrationBlock struct {
	From int
	SQL  string // of its statements
}

// HasStatementsOf tells whether two blocks differ only in their versions, their layout and their comments.
func (b MigrationBlock) HasStatementsOf(other MigrationBlock) bool {
	return SameSchema(b.SQL, other.SQL)
}

// MigrationBlocks returns the MIGRATION blocks of a source.
func MigrationBlocks(source string) []MigrationBlock {
	_, blocks := cutMigrations(source)
	return blocks
}

// SameSchema tells whether two sources differ only in their layout, their comments and their MIGRATION blocks.
func SameSchema(a, b string) bool {
	first, _ := cutMigrations(a)
	second, _ := cutMigrations(b)
	return slices.Equal(first, second)
}

// cutMigrations separates the MIGRATION blocks of a source from its other tokens. [Editor.Declarations] would miss a block after an
// INVARIANT or a MERGE RULE that names a column called begin.
func cutMigrations(source string) (rest []string, blocks []MigrationBlock) {
	ed := NewEditor("", source)
	for i := 0; i < len(ed.Tokens); {
		block, ok := ed.migrationAt(i)
		if ok {
			blocks = append(blocks, block)
			i = ed.End(i)
		} else {
			rest = append(rest, ed.Val(i))
			i++
		}
	}
	return rest, blocks
}

// migrationAt returns the block that begins at token i, if there is one.
func (ed *Editor) migrationAt(i int) (block MigrationBlock, ok bool) {
	if !ed.Has(i, "MIGRATION", "FROM") || !ed.Has(i+3, "AS", "BEGIN") {
		return block, false
	}
	version, err := aergosql.ParseInteger(ed.Val(i + 2))
	if err != nil {
		return block, false
	}

	begin, end := i+4, ed.End(i)-2
	if end <= begin || !ed.Has(end, "END") {
		return block, false
	}
	return MigrationBlock{From: int(version), SQL: ed.Text[ed.Tokens[begin].End:ed.Offset(end)]}, true
}

// WithoutUnfitMigrations returns the source of a contract without the MIGRATION blocks that insert rows without the key that their table has
// now. The blocks of earlier versions no longer run, but a deploy would be refused for them. keyOf returns the columns of a table's key.
func WithoutUnfitMigrations(source string, keyOf func(table string) []string) string {
	ed := NewPartialEditor("", source, func(s Section) bool { return s.Kind == "" })
	for _, d := range ed.Declarations() {
		if d.Kind == "migration" && ed.insertsWithoutKey(d, keyOf) {
			ed.Cut(d.From, d.To)
		}
	}
	return ed.Edited()
}

// WithoutMigrationsFrom returns the source of a contract without the MIGRATION blocks for some versions. A source that is
// made from the active version must lose the block for that version, because it was written for another change.
func WithoutMigrationsFrom(source string, versions ...int64) string {
	ed := NewPartialEditor("", source, func(s Section) bool { return s.Kind == "" })
	for _, d := range ed.Declarations() {
		isNamed := func(version int64) bool { return ed.Val(d.From+2) == strconv.FormatInt(version, 10) }
		if d.Kind == "migration" && slices.ContainsFunc(versions, isNamed) {
			ed.Cut(d.From, d.To)
		}
	}
	return ed.Edited()
}

func (ed *Editor) insertsWithoutKey(d Declaration, keyOf func(table string) []string) bool {
	for i := d.From; i < d.To; i++ {
		if !ed.Has(i, "INTO") || !ed.Op(i+2, "(") {
			continue
		}
		var listed []string
		for k := i + 3; k < d.To && !ed.Op(k, ")"); k++ {
			listed = append(listed, aergosql.NameOf(ed.Val(k)))
		}
		isUnlisted := func(column string) bool { return !slices.Contains(listed, aergosql.Fold(column)) }
		if slices.ContainsFunc(keyOf(aergosql.NameOf(ed.Val(i+1))), isUnlisted) {
			return true
		}
	}
	return false
}
