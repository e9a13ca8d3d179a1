package plaindb

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"hash/maphash"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqlitepage"
)

// Fingerprints say, for each table of a database, which pages have had exactly the rows of some state. That stays true whatever happens to
// the file or the ledger afterwards. So old fingerprints make a comparison slower, but never wrong.
type Fingerprints struct {
	content fingerprintsContent

	// IsModified reports whether they differ from those that were decoded.
	IsModified bool
}

type fingerprintsContent struct {
	Format   int           `cbor:"1,keyasint"`
	Database string        `cbor:"2,keyasint"`
	Secret   []byte        `cbor:"3,keyasint"`
	Tables   []fingerprint `cbor:"4,keyasint"`
}

// fingerprintsFormat also stands for the way in which a row is encoded.
const fingerprintsFormat = 1

// A fingerprint describes one table.
type fingerprint struct {
	_ struct{} `cbor:",toarray"`

	// These say how the bytes of a page become rows.
	Name, SQL     string
	HasRowidValue bool
	Usable        int

	State []byte // the root of a state that has the rows
	Stamp string // of a file that has had the pages, or empty

	// These have digests, one after the other. KeyLeaves are those of the index of the primary key, if the table has one.
	Leaves, Interior, KeyLeaves []byte
}

// DecodeFingerprints returns the fingerprints of a database. If the data is damaged, incomplete or of another kind, it returns empty ones.
func DecodeFingerprints(database string, data []byte) *Fingerprints {
	if len(data) >= sha256.Size {
		checksum, encoded := [sha256.Size]byte(data), data[sha256.Size:]
		var content fingerprintsContent
		isWhole := checksum == sha256.Sum256(encoded) && wire.Unmarshal(encoded, &content) == nil
		if isWhole && content.Format == fingerprintsFormat && content.Database == database {
			return &Fingerprints{content: content}
		}
	}

	var secret sqlitepage.Secret
	rand.Read(secret[:])
	return &Fingerprints{content: fingerprintsContent{Format: fingerprintsFormat, Database: database, Secret: secret[:]}}
}

// Encode returns the fingerprints after their checksum, so that they can be stored without waiting for the disk.
func (f *Fingerprints) Encode() ([]byte, error) {
	encoded, err := wire.Marshal(f.content)
	if err != nil {
		return nil, err
	}
	checksum := sha256.Sum256(encoded)
	return append(checksum[:], encoded...), nil
}

func (f *Fingerprints) byName() map[string]fingerprint {
	tables := map[string]fingerprint{}
	for _, known := range f.content.Tables {
		tables[known.Name] = known
	}
	return tables
}

// replace stores the fingerprints of those tables that a schema has.
func (f *Fingerprints) replace(s *Schema, tables map[string]fingerprint) {
	var list []fingerprint
	for _, name := range slices.Sorted(maps.Keys(tables)) {
		if s.Table(name) != nil {
			list = append(list, tables[name])
		}
	}
	f.IsModified = f.IsModified || !slices.EqualFunc(list, f.content.Tables, fingerprint.equals)
	f.content.Tables = list
}

func (f fingerprint) equals(other fingerprint) bool {
	isReadAlike := f.Name == other.Name && f.SQL == other.SQL && f.HasRowidValue == other.HasRowidValue && f.Usable == other.Usable
	hasSamePages := bytes.Equal(f.Leaves, other.Leaves) && bytes.Equal(f.Interior, other.Interior) && bytes.Equal(f.KeyLeaves, other.KeyLeaves)
	return isReadAlike && hasSamePages && bytes.Equal(f.State, other.State) && f.Stamp == other.Stamp
}

// describes reports whether pages become the same rows in a table as they did for the fingerprint.
func (f fingerprint) describes(t *Table, usable int) bool {
	return f.SQL == t.sql && f.HasRowidValue == t.HasRowidValue() && f.Usable == usable
}

func stateOf(v Version) []byte {
	root := v.Rows.Root()
	return root[:]
}

// Move refers to the later of two versions for each table that is equal in both. The earlier one may not exist much longer.
func (f *Fingerprints) Move(from, to Version) error {
	tables := f.byName()
	for _, t := range to.Tables {
		known, exists := tables[t.Name]
		if !exists || !bytes.Equal(known.State, stateOf(from)) {
			continue
		}
		isSame, err := prolly.Same(from.Rows, to.Rows, t.Prefix, wire.KeyPrefixEnd(t.Prefix))
		if err != nil {
			return err
		}
		if isSame {
			known.State = stateOf(to)
			tables[t.Name] = known
		}
	}
	f.replace(to.Schema, tables)
	return nil
}

// NoteWritten takes the fingerprints of a database that Writer.Update has just changed from one version to another.
func (f *Fingerprints) NoteWritten(conn *sqlite.Conn, from, to Version) error {
	if err := f.Move(from, to); err != nil {
		return err
	}
	s, err := newSurvey(File{Conn: conn, Known: f})
	if err != nil {
		return err
	}
	defer s.pages.Release()
	stale, err := to.Stale()
	if err != nil {
		return err
	}

	tables := f.byName()
	for _, t := range to.Tables {
		was := from.Table(t.Name)
		isUntouched := t.keeps(was) && bytes.Equal(tables[t.Name].State, stateOf(to))
		isRebuilt := slices.ContainsFunc(stale, func(index *Virtual) bool { return index.mayOwn(t) })
		if isUntouched || isRebuilt || t.Name == sequenceTable {
			continue
		}

		pages, err := s.pagesOf(t)
		if err == nil && t.Widens(was) {
			err = s.checkWidth(was, pages.rows())
		}
		if isInDoubt(err) {
			continue
		}
		if err != nil {
			return err
		}
		tables[t.Name] = pages.fingerprint(t, s.pages.Usable).of(to, "")
	}
	f.replace(to.Schema, tables)
	return nil
}

// of returns the fingerprint for pages that have the rows of a version.
func (f fingerprint) of(v Version, stamp string) fingerprint {
	f.State, f.Stamp = stateOf(v), stamp
	return f
}

// Learn adds to the fingerprints of a compared file those of its tables that have exactly the rows of a version. It knows that of a table
// if Each has passed over all its changes, and if these are what leads from the old version to that one.
func (c *Comparison) Learn(v Version) error {
	s := c.survey
	tables := s.Known.byName()
	for _, t := range c.New.Tables {
		current, hasPages := s.current[t]
		found, isComplete := s.changeSums[t]
		if !hasPages || !isComplete {
			continue
		}

		var stored changeSum
		err := prolly.Diff(c.Old.Rows, v.Rows, t.Prefix, wire.KeyPrefixEnd(t.Prefix), func(key, _, new []byte) error {
			stored.add(key, new)
			return nil
		})
		if errors.Is(err, prolly.ErrErased) {
			continue
		}
		if err != nil {
			return err
		}
		if stored == found {
			tables[t.Name] = current.of(v, s.stamp)
		}
	}
	s.Known.replace(c.New, tables)
	return nil
}

// A changeSum stands for a set of changes, in any order. It has a meaning only in this process.
type changeSum struct{ count, sum uint64 }

var changeSeed = maphash.MakeSeed()

func (s *changeSum) add(key, new []byte) {
	s.count++
	s.sum += maphash.Comparable(changeSeed, [2]uint64{maphash.Bytes(changeSeed, key), maphash.Bytes(changeSeed, new)})
}
