package sqlite

import (
	"os"
	"strconv"
	"sync"
	"unsafe"

	sqlite3 "modernc.org/sqlite/lib"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// The temporary files of bounded connections share the disk by these rules:
//
//   - One connection may use the limit, and all connections of the process together twice the limit.
//   - One connection at a time may exceed the limit by twice the size of the databases that it has attached. So it can sort all
//     their rows, however large they are.
const (
	limitVariable = "AERGO_TEMP_MB"
	usualLimit    = 1000 * megabyte
	megabyte      = 1_000_000
)

// shared is the temporary disk space that the bounded connections of this process use.
var shared struct {
	sync.Mutex
	used  int64 // without what large uses beyond its limit
	large *Conn // the connection that exceeds its limit, or nil
}

// space is the temporary disk space of one connection.
type space struct {
	used  int64
	limit int64 // Invariant: it does not change while used is positive.
}

// spaceError is the reason why a statement gets no more temporary disk space or memory.
type spaceError struct{ error }

// temporaryLimit returns the limit of one connection, in bytes.
func temporaryLimit() (int64, error) {
	text := os.Getenv(limitVariable)
	if text == "" {
		return usualLimit, nil
	}
	n, err := strconv.ParseUint(text, 10, 32)
	if err != nil || n == 0 {
		return 0, fault.New(fault.InvalidValue, "Set it to a number of megabytes, such as 4000, where the query runs.", "%s is %q, which is not a positive number", limitVariable, text)
	}
	return int64(n) * megabyte, nil
}

// reserve changes the temporary disk space of the connection by n bytes. It cannot fail if n is negative.
func (c *Conn) reserve(n int64) (err error) {
	s := &c.space
	if n == 0 {
		return nil
	}
	if s.used == 0 {
		if s.limit, err = temporaryLimit(); err != nil {
			return err
		}
	}
	used := s.used + n
	exceeds := used > s.limit
	if n > 0 && exceeds {
		if most := s.limit + 2*c.attachedBytes(); used > most {
			return fault.New(fault.QuerySpaceExceeded, "Sort or group fewer rows or columns. The operator can raise the limit with the environment variable "+limitVariable+".",
				"the query needs more than its limit of %d MB of temporary disk space", most/megabyte)
		}
	}
	shared.Lock()
	defer shared.Unlock()
	total := shared.used - min(s.used, s.limit) + min(used, s.limit)
	if n > 0 && (total > 2*s.limit || exceeds && shared.large != nil && shared.large != c) {
		return fault.New(fault.QuerySpaceInUse, "Run the query again when the others have ended.",
			"other queries are using the temporary disk space that this one needs: the limit is %d MB for one query, and %d MB for all", s.limit/megabyte, 2*s.limit/megabyte)
	}
	shared.used, s.used = total, used
	if exceeds {
		shared.large = c
	} else if shared.large == c {
		shared.large = nil
	}
	return nil
}

// attachedBytes returns the size of the attached databases that the connection has read.
func (c *Conn) attachedBytes() (sum int64) {
	const firstAttached = 2 // after main and temp
	db := deref[sqlite3.Tsqlite3](c.db)
	for _, schema := range unsafe.Slice(deref[sqlite3.TDb](db.FaDb), db.FnDb)[firstAttached:] {
		if schema.FpBt != 0 {
			tree := deref[sqlite3.TBtShared](deref[sqlite3.TBtree](schema.FpBt).FpBt)
			sum += int64(tree.FnPage) * int64(tree.FpageSize)
		}
	}
	return sum
}
