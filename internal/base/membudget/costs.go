package membudget

// The bytes that work holds at its peak for each unit of its input.
const (
	// PerByte is for a byte of a message, a value or a changed row. It is copied while it is decoded, executed, encoded and stored.
	PerByte = 4
	// PerVerifiedByte is for a byte of a block's lists, while the block is verified or becomes a Git commit.
	PerVerifiedByte = 12
	// PerCompiledByte is for a byte of a contract's source, while it is compiled.
	PerCompiledByte = 100
	// PerListedObject is for a block or a Git object in the lists and sets that plan a Git fetch.
	PerListedObject = 200
	// PerCell is for a value in a list of rows, besides its bytes.
	PerCell = 32
	// PerScannedToken is for a word or sign of SQL in the list of PostgreSQL's scanner.
	PerScannedToken = 100
	// PerParsedToken is for a word or sign of SQL in a syntax tree.
	PerParsedToken = 200
	// PerBoundToken is for a word or sign of SQL while it gets its types, and is rewritten for SQLite.
	PerBoundToken = 300
)

// OfValues estimates the memory of the cells of a row, or of the arguments of a statement.
func OfValues(values []any) (bytes int) {
	for _, v := range values {
		bytes += PerCell
		switch v := v.(type) {
		case string:
			bytes += len(v)
		case []byte:
			bytes += len(v)
		}
	}
	return bytes
}
