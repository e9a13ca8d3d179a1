package sqlfunc

import (
	"encoding/hex"
	"errors"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// SQLite's instr and replace, and its trim and unhex with two arguments, compare every byte with
// every byte: one call on texts of 64 KiB can take seconds within a single VM step, so no price per
// step fits them. Replace registers functions that read their arguments once. They give the same
// results (TestLinearFunctions compares them), but refuse a REAL.

// Errors of the functions besides SQLite's own.
var (
	ErrReal   = errors.New("a REAL cannot be used as a text in a contract")
	ErrTooBig = errors.New("string or blob too big")
)

// Replace registers linear-time functions on a connection in place of SQLite's quadratic ones.
func Replace(c *sqlite.Conn) error {
	return errors.Join(
		likeFunctions(c),
		Add(c),
		c.CreateFunction("instr", 2, true, texts(instr)),
		c.CreateFunction("replace", 3, true, func(args []any) (any, error) {
			if p, ok := args[1].(string); ok && p == "" || isEmptyBlob(args[1]) {
				return texts(func(x []string, _ []any) (any, error) { return x[0], nil })(args[:1]) // the third argument does not matter
			}
			return texts(func(x []string, _ []any) (any, error) {
				return replace(x, max(MaxValue, c.Limit(sqlite.LimitLength, -1)))
			})(args)
		}),
		c.CreateFunction("unhex", 2, true, texts(unhex)),
		c.CreateFunction("trim", 2, true, texts(func(x []string, _ []any) (any, error) { return strings.TrimFunc(x[0], in(x[1])), nil })),
		c.CreateFunction("ltrim", 2, true, texts(func(x []string, _ []any) (any, error) { return strings.TrimLeftFunc(x[0], in(x[1])), nil })),
		c.CreateFunction("rtrim", 2, true, texts(func(x []string, _ []any) (any, error) { return strings.TrimRightFunc(x[0], in(x[1])), nil })),
	)
}

// texts calls fn with the arguments converted as by sqlite3_value_text. If one of them is NULL,
// the result is NULL.
func texts(fn func(x []string, args []any) (any, error)) func([]any) (any, error) {
	return func(args []any) (any, error) {
		x := make([]string, len(args))
		for i, a := range args {
			switch a := a.(type) {
			case nil:
				return nil, nil
			case int64:
				x[i] = strconv.FormatInt(a, 10)
			case string:
				x[i] = a
			case []byte:
				x[i] = string(a)
			default:
				return nil, ErrReal
			}
		}
		return fn(x, args)
	}
}

// instr gives the position of x[1] in x[0], counted from 1 in characters, or in bytes if both
// are blobs. It gives 0 if x[0] does not contain x[1].
func instr(x []string, args []any) (any, error) {
	i := strings.Index(x[0], x[1])
	if i < 0 {
		return int64(0), nil
	}
	_, blob := args[0].([]byte)
	_, blobs := args[1].([]byte)
	if blob && blobs {
		return int64(i + 1), nil
	}
	n := int64(1)
	for k := range i {
		if x[0][k]&0xc0 != 0x80 {
			n++
		}
	}
	return n, nil
}

func replace(x []string, longest int) (any, error) {
	if n := strings.Count(x[0], x[1]); len(x[0])+n*(len(x[2])-len(x[1])) > longest {
		return nil, ErrTooBig
	}
	return strings.ReplaceAll(x[0], x[1], x[2]), nil
}

// unhex gives the bytes that the hexadecimal digits in x[0] mean. Between two bytes there may be
// characters of x[1]; if there is anything else, the result is NULL.
func unhex(x []string, _ []any) (any, error) {
	skip := in(x[1])
	digit := func(c rune) bool { return c < utf8.RuneSelf && strings.ContainsRune("0123456789abcdefABCDEF", c) }
	b := []byte{}
	for s := untilNUL(x[0]); s != ""; {
		n := strings.IndexFunc(s, func(c rune) bool { return !digit(c) })
		if n < 0 {
			n = len(s)
		}
		var err error
		if b, err = hex.AppendDecode(b, []byte(s[:n])); err != nil {
			return nil, nil
		}
		s = strings.TrimLeftFunc(s[n:], func(c rune) bool { return !digit(c) && skip(c) })
		if c, _ := utf8.DecodeRuneInString(s); s != "" && !digit(c) {
			return nil, nil
		}
	}
	return b, nil
}

func isEmptyBlob(v any) bool {
	b, ok := v.([]byte)
	return ok && len(b) == 0
}

// in returns a function that tells whether a character is in set.
func in(set string) func(rune) bool {
	var ascii [128]bool
	others := map[rune]bool{}
	for _, r := range set {
		if r < 128 {
			ascii[r] = true
		} else {
			others[r] = true
		}
	}
	return func(r rune) bool { return r < 128 && ascii[r] || others[r] }
}
