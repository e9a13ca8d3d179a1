package importer

import (
	"bytes"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

// books gives a ledger in memory and its owner's key.
func books(t *testing.T) (*repo.Repository, LoadOptions) {
	t.Helper()
	key, err := keys.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	r, err := repo.InMemory(key, repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	return r, LoadOptions{Key: key}
}

func open(t *testing.T, path string, o Options) *File {
	t.Helper()
	f, err := Open(context.Background(), path, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	return f
}

// rowsOf reads a table of the ledger in the order of its key.
func rowsOf(t *testing.T, r *repo.Repository, contract string, table *Table) [][]any {
	t.Helper()
	rows, err := r.Query(context.Background(), "", "SELECT "+aergosql.Names(names(table.Columns)...)+" FROM "+contract+"."+aergosql.Name(table.Name)+" ORDER BY "+aergosql.Names(table.Key...))
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	var list [][]any
	for rows.Next() {
		list = append(list, slices.Clone(rows.Values()))
	}
	if err := rows.Err(); err != nil {
		t.Fatal(err)
	}
	return list
}

// database creates an SQLite file.
func database(t testing.TB, sql string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file.sqlite")
	c, err := sqlite.Open(path, sqlite.Options{NoPreupdate: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(c.Exec("BEGIN;"+sql+";COMMIT"), c.Close()); err != nil {
		t.Fatalf("%v\n%s", err, sql)
	}
	return path
}

// literal formats a value as SQL.
func literal(v any) string {
	switch v := v.(type) {
	case string:
		return "'" + strings.ReplaceAll(v, "'", "''") + "'"
	case []byte:
		return fmt.Sprintf("x'%x'", v)
	}
	return fmt.Sprint(v)
}

func number(v any) float64 {
	switch v := v.(type) {
	case int64:
		return float64(v)
	case float64:
		return v
	}
	return 0
}

// TestRandomDatabases imports databases with random schemas and values, and compares the result
// with queries on the original file.
func TestRandomDatabases(t *testing.T) {
	tier.Slow(t)
	first := seed.New(t)
	for round := range rounds() {
		seed := first + uint64(round)
		t.Run(fmt.Sprint(seed), func(t *testing.T) { randomDatabase(t, rand.New(rand.NewPCG(seed, 1)), 1+int(seed%2)) })
	}
}

func randomDatabase(t *testing.T, rnd *rand.Rand, dialect int) {
	types := []string{"INTEGER", "TEXT", "REAL", "BLOB", "NUMERIC", "DECIMAL(10,2)", "", "VARCHAR(20)", "DATETIME", "BOOLEAN"}
	value := func(kind int) string {
		switch kind {
		case 0:
			return fmt.Sprint(int64(rnd.Uint64()) >> rnd.IntN(64))
		case 1:
			return literal([]string{"", "x", "Größe", "a\nb", `"quoted" \ back`, "it's", "\x01\x1f\x7f", "12", "1.50", strings.Repeat("long ", rnd.IntN(200)), "\u2028😀"}[rnd.IntN(11)])
		case 2:
			return strconv.FormatFloat(float64(rnd.IntN(200000)-100000)/100, 'f', -1, 64)
		case 3:
			b := make([]byte, rnd.IntN(40))
			for i := range b {
				b[i] = byte(rnd.Uint32())
			}
			return literal(b)
		case 4:
			return []string{"1e300", "0.1+0.2", "-0.0", "1e18", "9e999", "3.0", "-9223372036854775807-1"}[rnd.IntN(7)]
		case 5:
			return "CAST(x'" + []string{"ff41", "410042", "c3"}[rnd.IntN(3)] + "' AS TEXT)"
		}
		return "NULL"
	}
	var b strings.Builder
	tables := 1 + rnd.IntN(4)
	for n := range tables {
		name := []string{"Plain", "order", "two words", `quo"te`}[n]
		var columns []string
		kinds := make([][]int, 1+rnd.IntN(5))
		for i := range kinds {
			kinds[i] = [][]int{{0}, {1}, {2}, {3}, {0, 6}, {1, 6}, {2, 0}, {4, 0}, {0, 1, 2, 3, 6}, {1, 5}}[rnd.IntN(10)]
			column := aergosql.Name([]string{"A", "b c", "select", "1st", "é"}[i]) + " " + types[rnd.IntN(len(types))]
			if i == 0 && rnd.IntN(4) == 0 {
				kinds[i] = []int{1, 6}
				column = "A TEXT COLLATE NOCASE"
			}
			columns = append(columns, column)
		}
		key := rnd.IntN(4)
		with := ""
		switch key {
		case 0: // no PRIMARY KEY
		case 1:
			columns = append([]string{"id INTEGER PRIMARY KEY AUTOINCREMENT"}, columns...)
		case 2:
			columns = append([]string{"k1 TEXT", "k2 INT"}, append(columns, "PRIMARY KEY (k2, k1)")...)
			with = " WITHOUT ROWID"
		case 3:
			columns = append([]string{"id REAL PRIMARY KEY"}, columns...)
		}
		fmt.Fprintf(&b, "CREATE TABLE %s (%s)%s;\n", aergosql.Name(name), strings.Join(columns, ", "), with)
		for row := range 1 + rnd.IntN(59) {
			var cells []string
			switch key {
			case 1:
				cells = []string{fmt.Sprint(row * 3)}
			case 2:
				cells = []string{literal(fmt.Sprintf("k%d", row/2)), fmt.Sprint(row % 2)}
			case 3:
				cells = []string{fmt.Sprint(float64(row) + 0.5)}
			}
			for _, k := range kinds {
				cells = append(cells, value(k[rnd.IntN(len(k))]))
			}
			fmt.Fprintf(&b, "INSERT INTO %s VALUES (%s);\n", aergosql.Name(name), strings.Join(cells, ", "))
		}
	}
	path := database(t, b.String())
	before, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	f := open(t, path, Options{Contract: "file", Dialect: dialect})
	r, o := books(t)
	if _, err := f.Load(context.Background(), r, o); err != nil {
		t.Fatalf("%v\n%s\n%s", err, b.String(), f.Draft.Source())
	}
	if len(f.Draft.Tables) != tables {
		t.Fatalf("%d tables of %d", len(f.Draft.Tables), tables)
	}
	for _, table := range f.Draft.Tables {
		judge(t, path, r, table)
	}
	again, err := f.Load(context.Background(), r, o)
	if err != nil || again.Rows != 0 || again.Repeated != f.Rows() || again.Deployed != 0 {
		t.Errorf("a second run did %+v, %v", again, err)
	}
	if after, _ := os.ReadFile(path); !bytes.Equal(before, after) {
		t.Error("the file was written")
	}
	if _, err := r.Verify(context.Background(), audit.Options{Full: true}); err != nil {
		t.Error(err)
	}
}

// judge compares a table with queries on the original file.
func judge(t *testing.T, path string, r *repo.Repository, table *Table) {
	t.Helper()
	c, err := sqlite.Open(path, sqlite.Options{ReadOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var list, order []string
	for _, col := range table.Columns {
		list = append(list, aergosql.Name(col.From))
	}
	for _, k := range table.Key {
		i := slices.Index(names(table.Columns), k)
		order = append(order, list[i])
	}
	st, _, err := c.Prepare("SELECT " + strings.Join(list, ", ") + " FROM " + aergosql.Name(table.From) + " ORDER BY " + strings.Join(order, ", "))
	if err != nil {
		t.Fatal(err)
	}
	got := rowsOf(t, r, "file", table)
	n := 0
	for ; ; n++ {
		more, err := st.Step()
		if err != nil {
			t.Fatal(err)
		}
		if !more {
			break
		}
		if n >= len(got) {
			t.Fatalf("%s has %d rows only", table.Name, len(got))
		}
		for i, col := range table.Columns {
			want, have := st.Column(i), got[n][i]
			if !same(col, want, have) {
				t.Fatalf("%s.%s row %d: %#v in the file is %#v\n%+v", table.Name, col.Name, n, want, have, col)
			}
		}
	}
	if n != len(got) {
		t.Fatalf("%s has %d rows, the file %d", table.Name, len(got), n)
	}
}

// same tells whether a cell is the correct conversion of the file's cell. It implements the rules
// of Column a second time.
func same(c Column, file, cell any) bool {
	if file == nil || cell == nil {
		return file == nil && cell == nil
	}
	switch c.kind().String() {
	case "DECIMAL":
		d := cell.(decimal.Decimal)
		if f, ok := file.(float64); ok {
			return d.Float64() == f
		}
		return d.Cmp(decimal.MustParse(fmt.Sprint(file))) == 0
	case "REAL":
		return cell == number(file)
	case "BOOLEAN":
		return cell == (fmt.Sprint(file) == "1")
	case "TIMESTAMP":
		return cell == strings.TrimSuffix(file.(string), ".000")
	case "INTEGER":
		n := cell.(int64)
		if _, whole := file.(int64); whole && c.Scale == 0 {
			return file == cell
		}
		units := int64(1)
		for range c.Scale {
			units *= 10
		}
		text := fmt.Sprint(n / units)
		if n < 0 && n/units == 0 {
			text = "-0"
		}
		if c.Scale > 0 {
			text += fmt.Sprintf(".%0*d", c.Scale, max(n%units, -(n%units)))
		}
		v, err := strconv.ParseFloat(text, 64)
		return err == nil && v == number(file)
	case "TEXT":
		if s, ok := file.(string); ok {
			return s == cell
		}
		if n, ok := file.(int64); ok {
			return fmt.Sprint(n) == cell
		}
		v, err := strconv.ParseFloat(cell.(string), 64)
		return (err == nil || errors.Is(err, strconv.ErrRange)) && v == file
	case "BLOB":
		if s, ok := file.(string); ok {
			return bytes.Equal([]byte(s), cell.([]byte))
		}
		if b, ok := file.([]byte); ok {
			return bytes.Equal(b, cell.([]byte))
		}
		v, err := strconv.ParseFloat(string(cell.([]byte)), 64)
		return (err == nil || errors.Is(err, strconv.ErrRange)) && v == number(file)
	}
	if b, ok := file.([]byte); ok {
		return bytes.Equal(b, cell.([]byte))
	}
	return file == cell
}

// TestRandomCSV writes a CSV with random fields, imports it, and writes it again from the ledger:
// no digit may differ.
func TestRandomCSV(t *testing.T) {
	tier.Slow(t)
	const withEmptyRows, onlyEmptyRows, paddedNumber = 129744906968008, 191798863297704, 93436222856395
	first, seeds := seed.New(t), []uint64{withEmptyRows, onlyEmptyRows, paddedNumber}
	for round := range rounds() {
		seeds = append(seeds, first+uint64(round))
	}

	for _, seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rnd := rand.New(rand.NewPCG(seed, 2))
			field := []func() string{
				func() string { return fmt.Sprint(int64(rnd.Uint64()) >> rnd.IntN(64)) },
				func() string { return fmt.Sprintf("%d.%02d", rnd.IntN(2000)-1000, rnd.IntN(100)) },
				func() string { return strconv.FormatFloat(float64(rnd.IntN(1000)), 'f', rnd.IntN(2), 64) },
				func() string { return fmt.Sprintf("%05d", rnd.IntN(100000)) },
				func() string { return "" },
				func() string {
					return []string{"a", "b,c", "d\"e", "f\ng", "-", "+1", "1e5", "0x1", " 1", "-0", "١"}[rnd.IntN(11)]
				},
				func() string { return fmt.Sprintf("20%02d-01-02", rnd.IntN(100)) },
				func() string { return fmt.Sprintf("%d.%d", rnd.IntN(3), rnd.IntN(30)) },
			}
			var all [][]string
			width := 1 + rnd.IntN(6)
			kinds := make([][]int, width)
			head := make([]string, width)
			for i := range kinds {
				head[i] = fmt.Sprintf("c%d", i)
				kinds[i] = []int{rnd.IntN(len(field))}
				if rnd.IntN(2) == 0 {
					kinds[i] = append(kinds[i], rnd.IntN(len(field)))
				}
			}
			all = append(all, head)
			for range 1 + rnd.IntN(200) {
				row := make([]string, width)
				for i := range row {
					row[i] = field[kinds[i][rnd.IntN(len(kinds[i]))]]()
				}
				if width == 1 && row[0] == "" {
					row[0] = "x" // encoding/csv skips an empty line
				}
				all = append(all, row)
			}
			var text bytes.Buffer
			w := csv.NewWriter(&text)
			if err := w.WriteAll(all); err != nil {
				t.Fatal(err)
			}
			path := filepath.Join(t.TempDir(), "file.csv")
			if err := os.WriteFile(path, text.Bytes(), 0o600); err != nil {
				t.Fatal(err)
			}
			f := open(t, path, Options{Dialect: 1 + int(seed%2)})
			r, o := books(t)
			_, err := f.Load(context.Background(), r, o)
			if strings.Join(slices.Concat(all[1:]...), "") == "" {
				if err == nil || !strings.Contains(err.Error(), "has no rows") {
					t.Errorf("a file of empty rows gives %v", err)
				}
				return
			}
			if err != nil {
				t.Fatalf("%v\n%s", err, f.Draft.Source())
			}

			table := f.Draft.Tables[0]
			columns := table.Columns[len(table.Columns)-width:]
			var got []string
			for _, row := range rowsOf(t, r, "file", table) {
				if table.Counted() {
					row = row[1:]
				}
				got = append(got, strings.Join(textRow(table, row), "\x00"))
			}
			var want []string
			empty, listed := 0, 0
			for _, row := range all[1:] {
				if strings.Join(row, "") == "" {
					empty++
					continue
				}
				for i, v := range row { // encoding/csv reads \r\n as \n
					if columns[i].Type != "TEXT" { // spaces around a number are no part of it
						v = strings.TrimSpace(v)
					}
					row[i] = sameDecimal(table, i, v)
				}
				want = append(want, strings.Join(row, "\x00"))
			}

			for _, lines := range table.LeftOut() {
				listed += int(lines.Last-lines.Line) + 1
			}
			if listed != empty {
				t.Errorf("%d lines are listed as left out, but %d are empty", listed, empty)
			}

			slices.Sort(got)
			slices.Sort(want)
			if !slices.Equal(got, want) {
				t.Errorf("%q\n%q\n%s", want, got, f.Draft.Source())
			}
		})
	}
}

// textRow formats a row; numbers get all decimals of their column.
func textRow(t *Table, row []any) []string {
	columns := t.Columns[len(t.Columns)-len(row):]
	list := make([]string, len(row))
	for i, v := range row {
		switch {
		case v == nil:
		case columns[i].Scale > 0:
			n := v.(int64)
			s := fmt.Sprintf("%0*d", columns[i].Scale+1, max(n, -n))
			s = s[:len(s)-columns[i].Scale] + "." + s[len(s)-columns[i].Scale:]
			if n < 0 {
				s = "-" + s
			}
			list[i] = s
		default:
			list[i] = fmt.Sprint(v)
		}
	}
	return list
}

// sameDecimal pads the decimals of a scaled column with zeros.
func sameDecimal(t *Table, i int, v string) string {
	c := t.Columns[i]
	if t.Counted() {
		c = t.Columns[i+1]
	}
	scale := max(c.Scale, sqlvalue.Of(c.Type).Scale)
	if scale == 0 || v == "" {
		return v
	}
	whole, fraction, _ := strings.Cut(v, ".")
	return whole + "." + fraction + strings.Repeat("0", scale-len(fraction))
}

// TestInterrupted interrupts imports after some blocks and continues them.
func TestInterrupted(t *testing.T) {
	tier.Slow(t)
	var b strings.Builder
	b.WriteString("CREATE TABLE node (id INTEGER PRIMARY KEY, up INTEGER REFERENCES node, text TEXT, n INTEGER DEFAULT 0);\nCREATE TRIGGER count AFTER INSERT ON node BEGIN UPDATE node SET n = n + 1 WHERE id = new.up; END;\n")
	for i := range 300 {
		fmt.Fprintf(&b, "INSERT INTO node(id, up, text) VALUES (%d, %d, '%s');\n", i, (i*7+1)%300, strings.Repeat("x", 20_000+i))
	}
	path := database(t, b.String())
	r, o := books(t)
	loads, rows := 0, int64(0)
	for ; ; loads++ {
		f := open(t, path, Options{})
		ctx, cancel := context.WithCancel(context.Background())
		o.Progress = func(done int64) {
			if done > int64(40*(loads+1)) {
				cancel()
			}
		}
		l, err := f.Load(ctx, r, o)
		cancel()
		rows += l.Rows
		if err == nil {
			break
		}
		if !errors.Is(err, context.Canceled) {
			t.Fatal(err)
		}
	}
	if loads == 0 || rows != 300 {
		t.Errorf("%d interruptions, %d rows", loads, rows)
	}
	f := open(t, path, Options{})
	if len(f.Draft.Tables[0].Foreign) != 1 || !strings.Contains(f.Draft.Source(), "CREATE TRIGGER count") {
		t.Errorf("the draft lost something: %v\n%s", f.Draft.Notes, f.Draft.Source())
	}
	judge(t, path, r, f.Draft.Tables[0])
	c, _, err := r.Ledger().Contract("", "file")
	if err != nil || c.Source != importactions.Share(f.Draft.Source()) {
		t.Errorf("the contract in force is not whole: %v", err)
	}
}

// TestRefusedAndCorrected: if the contract refuses a row, the error names the row. After correcting the
// contract, the import continues from there.
func TestRefusedAndCorrected(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file.csv")
	if err := os.WriteFile(path, []byte("id,n\n1,5\n2,6\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	f := open(t, path, Options{})
	r, o := books(t)
	strict := strings.Replace(f.Draft.Source(), "n  INTEGER\n", "n  INTEGER CHECK (n < 6)\n", 1)
	if strict == f.Draft.Source() {
		t.Fatal(strict)
	}
	ctx := context.Background()
	if _, err := r.Deploy(ctx, o.Key, "", "file", strict); err != nil {
		t.Fatal(err)
	}
	before, _ := r.Ledger().Resolve("")
	for range 2 {
		if l, err := f.Load(ctx, r, o); !fault.Is(err, "AG0411") || l.Rows != 0 {
			t.Fatalf("%+v, %v", l, err)
		}
	}
	if after, err := r.Ledger().Resolve(""); err != nil || after != before {
		t.Errorf("the refused import has left a block in the history: %v", err)
	}
	if _, err := r.Deploy(ctx, o.Key, "", "file", f.Draft.Source()); err != nil {
		t.Fatal(err)
	}
	if l, err := open(t, path, Options{}).Load(ctx, r, o); err != nil || l.Rows != 2 {
		t.Fatalf("%+v, %v", l, err)
	}
}

// TestEmptyField: an empty field becomes the empty text if the contract takes no NULL there.
func TestEmptyField(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file.csv")
	if err := os.WriteFile(path, []byte("id,name\n1,\n2,x\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	f := open(t, path, Options{})
	r, o := books(t)
	ctx := context.Background()
	if _, err := r.Deploy(ctx, o.Key, "", "file", strings.Replace(f.Draft.Source(), "TEXT\n", "TEXT NOT NULL\n", 1)); err != nil {
		t.Fatal(err)
	}
	for _, want := range []Loaded{{Rows: 2}, {Repeated: 2}} {
		if l, err := f.Load(ctx, r, o); err != nil || l.Rows != want.Rows || l.Repeated != want.Repeated {
			t.Fatalf("%+v, %v", l, err)
		}
	}
	if rows := rowsOf(t, r, "file", f.Draft.Tables[0]); rows[0][1] != "" {
		t.Errorf("%#v", rows)
	}
}

// TestWideRow: a row that fits a call of load_T loads, even if the table has too many columns for add_T.
func TestWideRow(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file.csv")
	text := "id" + strings.Repeat(",c", 70) + "\n1" + strings.Repeat(","+strings.Repeat("x", 820), 70) + "\n"
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	r, o := books(t)
	if l, err := open(t, path, Options{}).Load(context.Background(), r, o); err != nil || l.Rows != 1 {
		t.Fatalf("%+v, %v", l, err)
	}
}

// TestNextFile loads several files into one table. want is the number of its rows after each file,
// or an error.
func TestNextFile(t *testing.T) {
	tier.Slow(t)
	for name, c := range map[string]struct {
		other Other
		files []string
		want  string
	}{
		"another month":             {0, []string{"station,day,temp\nA,1,12\nB,1,14\n", "station,day,temp\nA,2,12\nB,2,15\n"}, "2 4"},
		"the same again":            {0, []string{"a,b\nx,y\nx,y\n", "a,b\nx,y\nx,y\n"}, "2 2"},
		"other rows, all equal":     {0, []string{"a,b\nx,y\nx,y\n", "a,b\nz,y\nz,y\n", "a,b\nx,y\nx,y\n"}, "2 4 4"},
		"grown, no key":             {0, []string{"a,b\nx,y\nx,z\n", "a,b\nx,y\nx,z\nx,z\nw,w\n"}, "2 4"},
		"grown, with key":           {0, []string{"id,b\n1,y\n", "id,b\n2,z\n1,y\n3,y\n"}, "1 3"},
		"begins like the last ends": {0, []string{"a,b\nx,y\nx,z\n", "a,b\nx,z\nx,v\n"}, "2 AG0122"},
		"and those rows are new":    {Append, []string{"a,b\nx,y\nx,z\n", "a,b\nx,z\nx,v\n"}, "2 4"},
		"or they are the same":      {Skip, []string{"a,b\nx,y\nx,z\n", "a,b\nx,z\nx,v\n"}, "2 3"},
		"another account":           {0, []string{"d,n\n2026-01-02,5\n2026-01-31,9\n", "d,n\n2026-01-01,7\n2026-01-31,9\n"}, "2 AG0122"},
		"replaced, with key":        {Replace, []string{"id,b\n1,y\n2,y\n3,y\n", "id,b\n2,z\n4,y\n"}, "3 2"},
		"replaced, no key":          {Replace, []string{"a,b\nx,y\nx,y\nx,z\n", "a,b\nx,y\nv,v\n"}, "3 2"},
		"a new column":              {0, []string{"a,b\nx,y\n", "a,c,b\nx,1,y\nz,2,y\n", "a,c,b\nx,1,y\nz,2,y\n"}, "1 2 2"},
		"a misspelled column":       {0, []string{"id,town\n1,y\n", "id,twon\n2,y\n"}, "1 AG0123"},
		"a known key":               {0, []string{"id,b\n1,y\n", "id,b\n1,z\n2,y\n"}, "1 AG0412"},
		"left as it is":             {Skip, []string{"id,b\n1,y\n", "id,b\n1,z\n2,y\n"}, "1 2"},
		"brought up to date":        {Update, []string{"id,b\n1,y\n", "id,b\n1,z\n2,y\n", "id,b\n1,z\n2,y\n"}, "1 2 2"},
		"a column is empty now":     {0, []string{"id,b\n1,5\n", "id,b\n2,\n"}, "1 2"},
		"and has a text now":        {0, []string{"id,b\n1,5\n", "id,b\n2,x\n"}, "1 AG0123"},
		"other separator and units": {0, []string{"id,b\n1,5.50\n", "id;b\n2;7,1\n3;8\n"}, "1 3"},
		"grown after another":       {0, []string{"a,b\nx,y\nx,z\nx,w\n", "a,b\nv,v\n", "a,b\nx,y\nx,z\nx,w\nu,u\n"}, "3 4 5"},
		"columns in another order":  {0, []string{"id,b,c\n1,x,5\n", "c,id,b\n5,1,x\n6,2,y\n"}, "1 2"},
		"a key for many rows only":  {0, []string{"word,b\n" + words(1100), "word,b\na,b\n", "word,b\na,b\nc,d\n"}, "1100 1101 1102"},
	} {
		t.Run(name, func(t *testing.T) {
			r, o := books(t)
			o.Other = c.other
			var got []string
			for i, text := range c.files {
				path := filepath.Join(t.TempDir(), fmt.Sprint(i, ".csv"))
				if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
				f := open(t, path, Options{Contract: "file", Tables: []string{"file"}})
				_, err := f.Load(context.Background(), r, o)
				if err != nil {
					got = append(got, fault.Of(err).ID)
					continue
				}
				got = append(got, fmt.Sprint(len(rowsOf(t, r, "file", f.Draft.Tables[0]))))
			}
			if s := strings.Join(got, " "); s != c.want {
				t.Errorf("%s, want %s", s, c.want)
			}
		})
	}
}

func words(n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, "w%d,x\n", i)
	}
	return b.String()
}

// rounds is how many random files a test makes; AERGO_SOAK asks for more.
func rounds() int {
	if os.Getenv("AERGO_SOAK") != "" {
		return 500
	}
	return 10
}
