package aergosql

// Limits on the text of a contract. They belong to engine 1.
const (
	MaxSource = 256 << 10 // bytes: a deploy fits one transaction, and compiling takes milliseconds
	MaxParens = 200       // parentheses open at once in a statement: twice SQLite's limit for the depth of expressions
	MaxName   = 63        // letters of a name: a row's key, of at most 1 KiB, begins with two names
)
