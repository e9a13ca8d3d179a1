package human

import (
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
)

var sizeForm = lazyregexp.New(`^([1-9]\d{0,5}) ?([MGT])B?$`)

// ParseSize reads a size in MB, GB or TB, such as 200GB.
func ParseSize(text string) (bytes int64, valid bool) {
	m := sizeForm().FindStringSubmatch(strings.ToUpper(text))
	if m == nil {
		return 0, false
	}
	n, err := strconv.ParseInt(m[1], 10, 64)
	return n * map[string]int64{"M": 1e6, "G": 1e9, "T": 1e12}[m[2]], err == nil
}
