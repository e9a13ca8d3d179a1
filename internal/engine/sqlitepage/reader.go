// Package sqlitepage reads the b-trees of a SQLite database page by page, and gives each page a digest of the entries on it. Two pages
// with one digest have the same entries, wherever they are in a file.
//
// The pages come from a connection, so they are those of its transaction: SQLite has taken its locks, rolled back a hot journal, and
// looked into the write-ahead log. The format is that of https://www.sqlite.org/fileformat2.html.
package sqlitepage

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/binary"
	"errors"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// ErrDamaged says that the pages do not have the form that SQLite writes.
var ErrDamaged = errors.New("a page of the database is damaged")

// A Secret is the random key of the digests. Whoever does not know it cannot choose rows that give two pages one digest.
type Secret [16]byte

// A Digest is the GMAC of a page. If the page has overflow pages, it is the hash of the GMACs of all of them.
type Digest [16]byte

// A Reader reads the main database of a connection, which must stay in one transaction.
type Reader struct {
	// Header is the first 100 bytes of the database. It is nil for an empty file.
	Header []byte
	// Usable is the size of a page without its reserved bytes. Digests are comparable only if this is equal.
	Usable int
	// Reads counts the pages that were read.
	Reads int

	conn      *sqlite.Conn
	statement *sqlite.Stmt
	pageCount int
	mac       cipher.AEAD
	nonce     [12]byte // always zero: the digests authenticate nothing, and stay beside their secret
	tag       Digest
}

const (
	headerSize     = 100
	reservedOffset = 20
)

// NewReader reads the header of a database. The connection frees the reader when it is closed.
func NewReader(conn *sqlite.Conn, secret Secret) (*Reader, error) {
	block, err := aes.NewCipher(secret[:])
	if err != nil {
		return nil, err
	}
	r := &Reader{}
	if r.mac, err = cipher.NewGCM(block); err != nil {
		return nil, err
	}
	r.MoveTo(conn)

	count, err := conn.Value("PRAGMA main.page_count")
	if err != nil {
		return nil, err
	}
	pageCount, _ := count.(int64)
	if r.pageCount = int(pageCount); r.pageCount == 0 {
		return r, nil
	}

	defer r.Release()
	first, err := r.read(1)
	if err != nil {
		return nil, err
	}
	r.Header = append(r.Header, first[:headerSize]...)
	r.Usable = len(first) - int(first[reservedOffset])
	return r, nil
}

// MoveTo lets the reader go on with a copy of the database that has the same pages.
func (r *Reader) MoveTo(conn *sqlite.Conn) {
	r.Release()
	r.conn = conn
}

// Release frees the prepared statement, so that the connection can change the schema or commit. The reader can still be used.
func (r *Reader) Release() {
	if r.statement != nil {
		r.statement.Finalize()
		r.statement = nil
	}
}

// read returns a page, which is valid until the next call.
func (r *Reader) read(number uint32) (data []byte, err error) {
	if r.statement == nil {
		r.statement, _, err = r.conn.Prepare("SELECT data FROM sqlite_dbpage('main') WHERE pgno = ?1")
	} else {
		err = r.statement.Reset()
	}
	if err != nil {
		return nil, err
	}
	if err := r.statement.Bind(1, int64(number)); err != nil {
		return nil, err
	}

	exists, err := r.statement.Step()
	if err != nil {
		return nil, err
	}
	if !exists {
		return nil, ErrDamaged
	}
	r.Reads++
	return r.statement.ColumnView(0), nil
}

func (r *Reader) macOf(data []byte) Digest {
	return Digest(r.mac.Seal(r.tag[:0], r.nonce[:], nil, data))
}

// An overflow is the part of an entry that does not fit on its page.
type overflow struct {
	first uint32
	size  int
}

// eachOverflowPage calls fn with the bytes that each page of an overflow has.
func (r *Reader) eachOverflowPage(o overflow, fn func(part []byte)) error {
	const linkSize = 4
	if o.size/r.Usable > r.pageCount {
		return ErrDamaged
	}
	for number, left := o.first, o.size; left > 0; {
		data, err := r.read(number)
		if err != nil {
			return err
		}

		size := min(left, r.Usable-linkSize)
		fn(data[linkSize : linkSize+size])
		number, left = binary.BigEndian.Uint32(data), left-size
	}
	return nil
}

// withOverflows extends the digest of a page to its overflow pages.
func (r *Reader) withOverflows(page Digest, overflows []overflow) (Digest, error) {
	all := sha256.New()
	all.Write(page[:])
	for _, o := range overflows {
		err := r.eachOverflowPage(o, func(part []byte) {
			tag := r.macOf(part)
			all.Write(tag[:])
		})
		if err != nil {
			return Digest{}, err
		}
	}
	return Digest(all.Sum(nil)), nil
}
