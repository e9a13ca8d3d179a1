package importer

import (
	"context"
	"hash/maphash"
	"math"
	"slices"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/repo"
)

// stored has the rows that a table of the ledger has already, as 64-bit hashes.
type stored struct {
	rows map[uint64]uint64 // key and value hashes, see identify

	// If the key is a row number: the table has the first known rows of the file, numbered from base+1. The other rows of the
	// file are numbered after last, the table's last row.
	base, known, last int64
	again             int64 // rows that are new although the table has equal ones
}

var hashSeed = maphash.MakeSeed()

func hash(values []any) uint64 {
	var h maphash.Hash
	h.SetSeed(hashSeed)
	for _, v := range values {
		switch x := v.(type) {
		case []byte:
			v = string(x)
		case float64: // NaN is not equal to itself
			v = math.Float64bits(x)
		case decimal.Decimal: // 1.5 and 1.50 are one number
			_, decimals := size(x)
			v = x.Round(decimals)
		}
		maphash.WriteComparable(&h, v)
	}
	return h.Sum64()
}

// identify returns hashes of a row's key and values. If the key is a row number, key is that number and values omits it.
func (t *Table) identify(row []any) (key, values uint64) {
	if t.counted() {
		return uint64(row[0].(int64)), hash(row[1:])
	}
	return hash(t.keyOf(row)), hash(row)
}

// look tells whether the table has a row with the key of a row of the file, and whether all their values are
// the same. If the key counts the rows, it also sets the number.
func (x *stored) look(t *Table, row []any) (there, same bool) {
	if t.counted() {
		if n := row[0].(int64); n <= x.known {
			row[0] = x.base + n
		} else {
			row[0] = x.last + n - x.known
		}
	}
	if len(x.rows) == 0 {
		return false, false
	}
	key, values := t.identify(row)
	is, there := x.rows[key]
	return there, is == values
}

// stored reads a table of the ledger.
func (f *File) stored(ctx context.Context, r *repo.Repository, branch string, t *Table) (*stored, error) {
	x := &stored{rows: map[uint64]uint64{}}
	rows, err := r.Query(ctx, branch, "SELECT "+aergosql.Names(names(t.Columns)...)+" FROM "+aergosql.Name(f.Draft.Contract)+"."+aergosql.Name(t.Name))
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		key, values := t.identify(rows.Values())
		x.rows[key] = values
		if t.counted() {
			x.last = max(x.last, int64(key))
		}
	}
	if err := rows.Err(); err != nil || len(x.rows) == 0 || !t.counted() {
		return x, err
	}
	var file []uint64
	err = f.rows(ctx, t, func(_ int64, row []any) error {
		file = append(file, hash(row[1:]))
		return nil
	})
	x.align(file)
	return x, err
}

// align locates the rows of a file in a table whose key is a row number. The table may have the rows of this file (some may have
// been deleted since), of a shorter version of it, or of an interrupted import. align sets known to the number of these rows,
// and base to their offset. A few equal rows at the end of the table count as a coincidence.
func (x *stored) align(file []uint64) {
	place := map[uint64]int64{} // row -> its first place in the file, from 1
	for i, row := range slices.Backward(file) {
		place[row] = int64(i) + 1
	}
	votes := map[int64]int{} // for each possible base: how many rows of the table match it
	x.base = x.last
	in := map[uint64]bool{}
	for number, row := range x.rows {
		in[row] = true
		if at := place[row]; at > 0 {
			b := int64(number) - at
			if votes[b]++; votes[b] > votes[x.base] || votes[b] == votes[x.base] && b < x.base {
				x.base = b
			}
		}
	}
	found := 0
	for _, row := range file {
		is, ok := x.rows[uint64(x.base+x.known+1)]
		if ok && is != row { // rows of another file follow
			break
		}
		if ok {
			found++
		}
		x.known++
	}
	whole := x.known == int64(len(file))
	if 2*found <= len(file) && !(whole && (found == len(x.rows) || found >= surelyEqual)) {
		x.known = 0
	}
	for _, row := range file[x.known:] {
		if in[row] {
			x.again++
		}
	}
}
