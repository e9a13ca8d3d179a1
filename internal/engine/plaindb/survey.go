package plaindb

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqlitepage"
)

// A File is the database of an application, with what is known about its pages.
type File struct {
	Conn  *sqlite.Conn // it must stay in one transaction, and have written nothing
	Known *Fingerprints

	// OmitsNewStatistics leaves out the tables of statistics that the old version lacks.
	OmitsNewStatistics bool
	// Stamp is empty, or a text that changes whenever the bytes of the main file do.
	Stamp string
	// Load returns the rows of a state that Known names.
	Load func(root [32]byte) (*prolly.Map, error)
	// Copy is set if Conn keeps the application from writing. It returns a connection to a copy with the same pages. CompareFile calls it
	// before it reads many rows, and the Comparison does not use Conn afterwards.
	Copy func() (*sqlite.Conn, error)
}

// CompareFile is Compare for a file with fingerprints. It finds the same changes, but reads only the rows on the pages that differ.
func CompareFile(file File, old Version, compile Compiler) (*Comparison, error) {
	s, err := newSurvey(file)
	if err != nil {
		return nil, err
	}
	defer s.pages.Release()

	c := &Comparison{Old: old, conn: file.Conn, survey: s}
	if len(s.known) == 0 {
		if err := c.leaveFile(); err != nil {
			return nil, err
		}
	}
	if err := c.readSchema(compile); err != nil {
		return nil, err
	}
	return c, c.detach()
}

// A survey finds the rows of a file that differ from a version, by the digests of its pages.
type survey struct {
	File
	pages *sqlitepage.Reader
	stamp string                 // identifies the content of the transaction, or is empty
	roots map[string]int64       // by the folded name of a table or an index
	known map[string]fingerprint // by the name of a table

	current map[*Table]fingerprint // of the present pages, without a state
	changed map[*Table][][]byte    // the state keys of all rows that differ; a table that is missing must be read whole
	sizes   map[*Table]int         // the rows and pages of a table, if they were counted
	spent   int                    // the rows and pages that the comparison reads before it leaves the file

	kept       []RowChange          // all changes, if Step has found too many
	changeSums map[*Table]changeSum // of the tables whose changes Each has passed over
}

func newSurvey(file File) (*survey, error) {
	s := &survey{File: file, roots: map[string]int64{}, known: file.Known.byName(), changeSums: map[*Table]changeSum{}}
	objects, err := file.Conn.Schema()
	if err != nil {
		return nil, err
	}
	for _, o := range objects {
		if o.Root != 0 {
			s.roots[aergosql.Fold(o.Name)] = o.Root
		}
	}

	if s.pages, err = sqlitepage.NewReader(file.Conn, sqlitepage.Secret(file.Known.content.Secret)); err != nil {
		return nil, err
	}
	if file.Stamp != "" {
		s.stamp = fmt.Sprintf("%s %s %x", file.Stamp, file.Conn.LogPosition(), s.pages.Header)
	}
	return s, nil
}

// errInDoubt says that the pages do not show which rows of a table have changed. All its rows are compared then.
var errInDoubt = errors.New("the table must be read whole")

// isInDoubt also holds for damage, which the comparison of all rows reports in SQLite's words.
func isInDoubt(err error) bool {
	return errors.Is(err, errInDoubt) || errors.Is(err, sqlitepage.ErrDamaged) || sqlite.ErrorCode(err).Primary() == sqlite.CodeCorrupt
}

// tablePages has the pages of a table.
type tablePages struct {
	sqlitepage.Tree
	keyLeaves []sqlitepage.Page // of the index of the primary key, if that is not the table itself
}

// rows returns the pages that have the rows.
func (p tablePages) rows() []sqlitepage.Page { return slices.Concat(p.Leaves, p.Interior) }

func (p tablePages) fingerprint(t *Table, usable int) fingerprint {
	return fingerprint{
		Name: t.Name, SQL: t.sql, HasRowidValue: t.HasRowidValue(), Usable: usable,
		Leaves: digestsOf(p.Leaves), Interior: digestsOf(p.Interior), KeyLeaves: digestsOf(p.keyLeaves),
	}
}

const digestSize = len(sqlitepage.Digest{})

func digestsOf(pages []sqlitepage.Page) []byte {
	digests := make([]byte, 0, len(pages)*digestSize)
	for _, page := range pages {
		digests = append(digests, page.Digest[:]...)
	}
	return digests
}

// placesOf returns the place of each of some digests.
func placesOf(digests []byte) map[sqlitepage.Digest]int {
	places := make(map[sqlitepage.Digest]int, len(digests)/digestSize)
	for i := range len(digests) / digestSize {
		places[sqlitepage.Digest(digests[i*digestSize:])] = i
	}
	return places
}

func entriesOn(pages []sqlitepage.Page) (entries int) {
	for _, page := range pages {
		entries += page.Entries
	}
	return entries
}

// costOf returns the number of rows and pages that are read for the entries on some pages.
func costOf(pages []sqlitepage.Page) (cost int) {
	for _, page := range pages {
		cost += page.Entries + page.Size
	}
	return cost
}

// pagesOf reads and hashes the pages of a table.
func (s *survey) pagesOf(t *Table) (pages tablePages, err error) {
	if pages.Tree, err = s.treeOf(t.Name); err != nil || !t.HasRowidValue() {
		return pages, err
	}

	index, err := t.primaryIndex(s.Conn)
	if err != nil {
		return pages, err
	}
	keys, err := s.treeOf(index)
	pages.keyLeaves = keys.Leaves
	return pages, err
}

func (s *survey) treeOf(name string) (sqlitepage.Tree, error) {
	return s.pages.Tree(uint32(s.roots[aergosql.Fold(name)]))
}

// primaryIndex returns the name of the index of the primary key. The table must have one.
func (t *Table) primaryIndex(conn *sqlite.Conn) (string, error) {
	name, err := conn.Value("SELECT name FROM pragma_index_list(?1) WHERE origin = 'pk'", t.Name)
	return fmt.Sprint(name), err
}

// hasOrdinaryKey reports whether the entries of the key's b-tree begin with the key, and whereKey can search there. A PRIMARY KEY
// clause may name a column twice, or with another collation.
func (t *Table) hasOrdinaryKey(conn *sqlite.Conn) (bool, error) {
	if t.KeyIsRowid() {
		return true, nil
	}
	index, err := t.primaryIndex(conn)
	if err != nil {
		return false, err
	}

	var columns []int
	hasOtherCollation := false
	err = conn.Each("SELECT cid, coll FROM pragma_index_xinfo(?1) WHERE key", func(row *sqlite.Stmt) error {
		i := int(row.ColumnInt64(0))
		columns = append(columns, i)
		hasOtherCollation = hasOtherCollation || i < 0 || !unicode15.EqualFold(row.ColumnText(1), t.Columns[i].Collation)
		return nil
	}, index)
	return slices.Equal(columns, t.Key) && !hasOtherCollation, err
}

// checkWidth fails with errInDoubt if a row on some pages has more values than a table stores. They would show in a new column.
func (s *survey) checkWidth(t *Table, pages []sqlitepage.Page) error {
	stored := 0
	for _, c := range t.Columns {
		isStored := func(f formula) bool { return f.kind == storedColumn && f.name == c.Name }
		if !c.Hidden && (!c.Generated || slices.ContainsFunc(t.formulas, isStored)) {
			stored++
		}
	}

	for _, page := range pages {
		width, err := s.pages.Width(page)
		if err != nil {
			return err
		}
		if width > stored {
			return errInDoubt
		}
	}
	return nil
}
