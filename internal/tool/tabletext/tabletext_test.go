package tabletext

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
)

func emptyVersion() plaindb.Version {
	return plaindb.Missing("lists", prolly.Empty(prolly.NewCache(nil, 1<<20)))
}

func apply(base plaindb.Version, text string, o Options) (Result, error) {
	return Apply(base, Change{Files: []File{{Path: "list.csv", Data: []byte(text)}}}, o, plaindb.Parse)
}

func keyed(headers ...string) Options { return Options{Keys: map[string][]string{"": headers}} }

// commit applies a file, and checks that it comes back, and that SQLite stores its rows as they are.
func commit(t *testing.T, base plaindb.Version, text string, o Options) Result {
	t.Helper()
	result, err := apply(base, text, o)
	if err != nil {
		t.Fatalf("%q: %v", text, err)
	}
	checkComesBack(t, result.Version, text)
	return result
}

func checkComesBack(t *testing.T, v plaindb.Version, text string) {
	t.Helper()
	written, err := Write(v, v.Table("list"))
	if err != nil || string(written) != text {
		t.Fatalf("%q comes back as %q: %v", text, written, err)
	}
	query(t, v, "SELECT count(*) FROM list, file_layout")
}

func query(t *testing.T, v plaindb.Version, sql string) string {
	t.Helper()
	conn, _, err := v.Excerpt(sql)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	value, err := conn.Value(sql)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(value)
}

func changedRows(t *testing.T, old, new plaindb.Version) (rows, facts int) {
	t.Helper()
	err := plaindb.Between(old, new).Each(func(r plaindb.RowChange) error {
		if r.Table().IsLayout() {
			facts++
		} else {
			rows++
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return rows, facts
}

func TestSQLSeesValuesWithoutTheirSpelling(t *testing.T) {
	const values = "SELECT group_concat(quote(a) || ' ' || quote(b), '; ' ORDER BY rowid) FROM list"
	for text, want := range map[string]string{
		"a,b\n2,x\n1,y\n":                             "2 'x'; 1 'y'",
		"a,    b\r\nraw,  4.50\r\nlong, 7\r\n":        "'raw' 4.5; 'long' 7",
		"a;b\n007;\"x;\"\"y\"\"\n\"\n7;\"\"":          "'007' 'x;\"y\"\n'; '7' NULL",
		"\ufeffsep=|\r\n\r\na|b\r\n|\r\n1e3|5\"\r\n|": "'1e3' '5\"'",
		"a\tb\n\"Heroes\" (1977)\t\" x\"\r\r":         "'\"Heroes\" (1977)' ' x'",
		"a,b\nCaf\xe9,-0\n":                           "'Café' '-0'",
		"\xff\xfea\x00,\x00b\x00\n\x001\x00,\x00":     "1 NULL",
		"a,b,,A\n\"\",,,\n":                           "NULL NULL",
	} {
		result := commit(t, emptyVersion(), text, Options{})
		if got := query(t, result.Version, values); got != want {
			t.Errorf("%q has %q, want %q", text, got, want)
		}
	}
}

func TestAnEditChangesOnlyItsRow(t *testing.T) {
	const header, tea, apple, rice = "code,name,price\n", "T,\"Tea\",4.50\n", "A,\"Apple\",1.00\n", "R,\"Rice\",2.25\n"
	for name, o := range map[string]Options{"with a key": keyed("code"), "without a key": keyed()} {
		base := commit(t, emptyVersion(), header+tea+apple+rice, o).Version
		for edit, text := range map[string]string{
			"insertion": header + tea + "M,\"Milk\",3.10\n" + apple + rice,
			"deletion":  header + apple + rice,
			"move":      header + apple + rice + tea,
			"change":    header + tea + "A,\"Apples\",1.00\n" + rice,
		} {
			if rows, facts := changedRows(t, base, commit(t, base, text, Options{}).Version); rows != 1 || facts != 0 {
				t.Errorf("%s, one %s changes %d rows and %d facts", name, edit, rows, facts)
			}
		}

		windows := commit(t, base, strings.ReplaceAll(header+tea+apple+rice, "\n", "\r\n"), Options{})
		if rows, facts := changedRows(t, base, windows.Version); rows != 0 || facts != 2 {
			t.Errorf("%s, other line ends change %d rows and %d facts", name, rows, facts)
		}
	}
}

func TestChangesOfTheHeaderAreNamed(t *testing.T) {
	base := commit(t, emptyVersion(), "id,colour,litres,sold\n1,red,5,0\n2,blue,10,1\n", keyed("id")).Version
	for text, want := range map[string]string{
		"id,shade,litres,sold\n1,red,5,0\n2,blue,11,1\n":     `the column "colour" is renamed to "shade"`,
		"sold,no,colour,litres\n0,1,red,5\n1,2,blue,10\n":    `the column "id" is renamed to "no"`,
		"id,colour,litres,paid\n1,red,5,1\n2,blue,10,1\n":    `the column "sold" is dropped`,
		"id,colour,litres,sold\n1,red,05,0\n2,blue,10,1\n":   `the column "litres" becomes TEXT, because "05" in line 2 would lose its spelling as a number`,
		"id,colour,litres,sold\n1,red,n/a,0\n2,blue,1.5,1\n": "",
	} {
		notes := commit(t, base, text, Options{}).Notes
		if got := strings.TrimPrefix(strings.Join(notes, "\n"), "list.csv: "); got != want {
			t.Errorf("%q has the notes %q, want %q", text, got, want)
		}
	}
}

func TestAllBadLinesAreListed(t *testing.T) {
	_, err := apply(emptyVersion(), "id,name\n1,\"two\nlines\"\n2\n\n1,again\n,none\n3,\"a\"b\n4,\"open\n", keyed("id"))
	const want = `list.csv has 5 bad lines:
  line 4: the header has 2 fields, and this line has 1
  line 6: its key (id) is "1", as in line 2
  line 7: its key (id) has an empty cell
  line 8: text follows the closing quote of a field; a quote inside quotes is written twice
  line 9: a quote is not closed`
	if err == nil || err.Error() != want {
		t.Errorf("the error is %v", err)
	}
}

func TestALayoutFromSQLCannotLeaveTheFolderOrAddValues(t *testing.T) {
	for p, value := range map[string]string{pathProperty: "../list.csv", tailProperty: "1,2\n", endProperty: "\n1,2\n", spellingProperty: "x plain"} {
		v := commit(t, emptyVersion(), "a,b\n", Options{}).Version
		l, stored, err := readLayout(v, "list")
		if err != nil {
			t.Fatal(err)
		}
		l.set(wholeFile, property{name: p}, value)
		var e edits
		if err := e.setLayout(v.Schema, "list", l, stored); err != nil {
			t.Fatal(err)
		}
		if v.Rows, err = e.applyTo(v.Rows); err != nil {
			t.Fatal(err)
		}

		_, pathErr := Tables(v)
		_, writeErr := Write(v, v.Table("list"))
		if !fault.Is(errors.Join(pathErr, writeErr), fault.UnsupportedDatabase) {
			t.Errorf("%q is accepted as the %s", value, p)
		}
	}
}

func TestLinesInsertedInOnePlaceMakeRoom(t *testing.T) {
	positions := place(slices.Repeat([]int64{noPosition}, 1000), nil)
	moved := 0
	for i := range 2000 {
		old := slices.Insert(positions, 500, noPosition)
		positions = place(old, func(int) int64 { return hashOf(fmt.Sprint(i)) })
		for line := range positions {
			if line > 0 && positions[line-1] >= positions[line] {
				t.Fatalf("after %d insertions, line %d is out of order", i, line)
			}
			if line != 500 && positions[line] != old[line] {
				moved++
			}
		}
	}
	if moved > 4*2000 {
		t.Errorf("2000 insertions have moved %d other lines", moved)
	}
}

// A sheet is a table that somebody edits at random.
type sheet struct {
	*rand.Rand
	lines [][]string
	next  int
}

func (s *sheet) cell() string {
	cells := []string{"", "", "1", "2.50", "2.5", "-3", "007", "x", " x", "x ", `"x"`, `""`, `"a,;b"`, "\"two\r\nlines\"", `5"`, `"say ""hi"""`, "é", "  "}
	return cells[s.IntN(len(cells))]
}

func (s *sheet) edit() {
	line, column := s.IntN(len(s.lines)), 1+s.IntN(len(s.lines[0])-1)
	s.next++
	switch kind := s.IntN(8); {
	case kind <= 2:
		cells := []string{fmt.Sprint(s.next)}
		for range s.lines[0][1:] {
			cells = append(cells, s.cell())
		}
		s.lines = slices.Insert(s.lines, line+1, cells)
	case kind == 3 && line > 0:
		cells := s.lines[line]
		s.lines = slices.Delete(s.lines, line, line+1)
		if s.IntN(2) == 0 {
			s.lines = slices.Insert(s.lines, 1+s.IntN(len(s.lines)), cells)
		}
	case kind == 4:
		for i := range s.lines {
			s.lines[i] = slices.Insert(s.lines[i], column, s.cell())
		}
	case kind == 5 && len(s.lines[0]) > 2:
		for i := range s.lines {
			s.lines[i] = slices.Delete(s.lines[i], column, column+1)
		}
	default:
		s.lines[line][column] = s.cell()
	}
}

func (s *sheet) text() string {
	separator, ends := []string{",", ";", "\t"}[s.IntN(3)], []string{"\n", "\n", "\r\n", "\n \n"}[:1+s.IntN(4)]
	var text strings.Builder
	text.WriteString("sep=" + separator + "\n")
	for _, cells := range s.lines {
		text.WriteString(strings.Join(cells, separator) + ends[s.IntN(len(ends))])
	}
	return strings.TrimSuffix(text.String(), []string{"", "\n"}[s.IntN(2)])
}

func TestEveryVersionOfAnEditedFileComesBack(t *testing.T) {
	random := rand.New(rand.NewPCG(seed.New(t), 0))
	for range 20 {
		s := &sheet{Rand: random, lines: [][]string{{"id", "name"}}}
		v := emptyVersion()
		options := keyed()
		for range 30 {
			for range 1 + random.IntN(4) {
				s.edit()
			}
			if random.IntN(10) == 0 {
				options = []Options{keyed(), keyed("id")}[random.IntN(2)]
			}

			text := s.text()
			v = commit(t, v, text, options).Version
			again := commit(t, v, text, options).Version
			if rows, facts := changedRows(t, v, again); rows+facts > 0 || again.Source != v.Source {
				t.Fatalf("the same file again changes %d rows and %d facts: %q", rows, facts, text)
			}
		}
	}
}

func FuzzAcceptedFilesComeBack(f *testing.F) {
	f.Add("a,b\n1,2\n", "a,c\n1,2.50\n\n\"3\", x\r\n")
	f.Add("a\tb\n\"x\" y\t\n", "\ufeffsep=;\nrow_id;\n;\n\"\";")
	f.Fuzz(func(t *testing.T, first, second string) {
		v := emptyVersion()
		for _, text := range []string{first, second} {
			result, err := apply(v, text, Options{})
			if _, hasBadLines := errors.AsType[*BadLines](err); hasBadLines || fault.Of(err) != nil {
				continue
			}
			if err != nil {
				t.Fatal(err)
			}
			v = result.Version
			checkComesBack(t, v, text)
		}
	})
}
