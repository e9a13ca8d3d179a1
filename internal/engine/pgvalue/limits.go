package pgvalue

import "github.com/aergo-git/aergo-git/internal/engine/sqlvalue"

// Limits that PostgreSQL does not have. Exceeding one gives SQLSTATE 0A000.
const (
	maxLength   = sqlvalue.MaxLength // bytes of a result
	maxRows     = 4 * maxLength      // bytes of the result of Rows or pg_collect
	maxElements = 1 << 20            // of an array
	maxSteps    = 1 << 28            // of one call; see Host.Work
)

// parseSteps is the work for one byte of an array or of JSON.
const parseSteps = 6

func tooLarge() error { return Unsupported("a value of more than %d MiB", maxLength>>20) }

func tooManyRows() error {
	return Unsupported("a function with more than %d MiB of rows", maxRows>>20)
}

func tooManyElements() error { return Unsupported("an array of more than %d elements", maxElements) }
