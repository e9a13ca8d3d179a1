package aergosql

// Limits on the text of a contract. They belong to engine 1.
const (
	MaxSource = 256 << 10 // bytes: a deploy fits one transaction, and compiling takes milliseconds
	MaxParens = 200       // parentheses open at once in a statement: twice SQLite's limit for the depth of expressions
	MaxName   = 63        // letters of a name: a row's key, of at most 1 KiB, begins with two names
)

// maxSource2 is MaxSource for dialect 2. It has room for 2,000 tables.
const maxSource2 = 4 << 20

// SourceLimit returns how many bytes a source of a dialect may have.
func SourceLimit(dialect int) int {
	if dialect > 1 {
		return maxSource2
	}
	return MaxSource
}
