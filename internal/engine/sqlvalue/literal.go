package sqlvalue

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
)

// Literal formats a value as SQL.
func Literal(v any) string {
	switch v := v.(type) {
	case int64:
		return fmt.Sprint(v)
	case string:
		return "'" + strings.ReplaceAll(v, "'", "''") + "'"
	case []byte:
		return fmt.Sprintf("x'%x'", v)
	case bool, decimal.Decimal, float64:
		return fmt.Sprint(v)
	}
	return "NULL"
}
