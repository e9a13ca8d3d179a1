package sqlfunc

import (
	"crypto/sha256"
	"errors"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// ParseFile splits a value of the type FILE: the size in bytes, a dash and the hash in hexadecimal digits. A dot and a type of up
// to 16 letters and digits may follow, as in 1200-83c0…90.pdf.
func ParseFile(text string) (size int64, hash, kind string, ok bool) {
	digits, rest, _ := strings.Cut(text, "-")
	hash, kind, typed := strings.Cut(rest, ".")
	size, err := strconv.ParseInt(digits, 10, 64)
	if err != nil || size < 0 || strconv.FormatInt(size, 10) != digits || len(hash) != 64 || typed && kind == "" || len(kind) > 16 ||
		strings.Trim(hash, "0123456789abcdef") != "" || strings.Trim(kind, "0123456789abcdefghijklmnopqrstuvwxyz") != "" {
		return 0, "", "", false
	}
	return size, hash, kind, true
}

// Add registers the SQL functions that SQLite lacks. file_size and file_type return NULL for a value that is not a FILE.
// sha256 returns the 32 bytes of the hash of a blob or text; an integer counts as its text.
func Add(c *sqlite.Conn) error {
	return errors.Join(
		c.CreateFunction("file_size", 1, true, texts(func(x []string, _ []any) (any, error) {
			if size, _, _, ok := ParseFile(x[0]); ok {
				return size, nil
			}
			return nil, nil
		})),
		c.CreateFunction("file_type", 1, true, texts(func(x []string, _ []any) (any, error) {
			if _, _, kind, ok := ParseFile(x[0]); ok {
				return kind, nil
			}
			return nil, nil
		})),
		c.CreateFunction("sha256", 1, true, texts(func(x []string, _ []any) (any, error) {
			sum := sha256.Sum256([]byte(x[0]))
			return sum[:], nil
		})),
	)
}
