package csvfile

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

func open(file string, comma byte) (*Reader, error) {
	text, err := OpenText(strings.NewReader(file), "x.csv", "", "")
	if err != nil {
		return nil, err
	}
	in, err := text.Start()
	if err != nil {
		return nil, err
	}
	return NewReader(in, "x.csv", comma)
}

// read gives all records, with "~" for NULL, and then the error if there is one.
func read(text string, comma byte) (list []string) {
	r, err := open(text, comma)
	for err == nil {
		var record *Record
		if record, err = r.Read(); err == nil {
			var b []string
			for i, f := range record.Fields {
				if record.Null[i] {
					f = "~"
				}
				b = append(b, fmt.Sprintf("%q", f))
			}
			list = append(list, fmt.Sprintf("%d:%s", record.Line, strings.Join(b, "|")))
		}
	}
	if err != io.EOF {
		list = append(list, "! "+err.Error())
	}
	return list
}

// inUTF16 encodes a text as Excel's "Unicode text" does.
func inUTF16(text string) string {
	b := []byte{0xff, 0xfe}
	for _, u := range utf16.Encode([]rune(text)) {
		b = append(b, byte(u), byte(u>>8))
	}
	return string(b)
}

func TestRead(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"id,name\n1,Ann\n2,Bob\n", `1:"id"|"name" 2:"1"|"Ann" 3:"2"|"Bob"`},
		{"id,name\r1,Ann\r2,Bob\r", `1:"id"|"name" 2:"1"|"Ann" 3:"2"|"Bob"`},
		{"id,name\r\n1,Ann\r\n2,Bob", `1:"id"|"name" 2:"1"|"Ann" 3:"2"|"Bob"`},
		{"\ufeff\"id\",\"name\"\r\n\"1\",\"Ann\"\r\n", `1:"id"|"name" 2:"1"|"Ann"`},
		{inUTF16("id\tname\r\n1\tZoë\r\n"), `1:"id"|"name" 2:"1"|"Zoë"`},
		{"sep=;\r\na,b;c\r\n1,5;2\r\n", `2:"a,b"|"c" 3:"1,5"|"2"`},
		{"Name, Vorname;Preis\nA;12,50\nB;1,00\n", `1:"Name, Vorname"|"Preis" 2:"A"|"12,50" 3:"B"|"1,00"`},
		{"a|b\n1,5|2\n3|4\n", `1:"a"|"b" 2:"1,5"|"2" 3:"3"|"4"`},
		{"a,b\n,\"\"\n\n\r\n3,4\n", `1:"a"|"b" 2:"~"|"" 5:"3"|"4"`},
		{"a,b\n1,\"x\r\ny\"\"\"\n2,5\" pipe\n", `1:"a"|"b" 2:"1"|"x\r\ny\"" 4:"2"|"5\" pipe"`},
		{"a\n\"\"\nx", `1:"a" 2:"" 3:"x"`},
		{"\na\n\nx\n\\N\n\n", `2:"a" 3:"~" 4:"x" 5:"~" 6:"~"`},
		{"a\r\n\r\nx\r\n\"\"\r\n\r\n", `1:"a" 2:"~" 3:"x" 4:"" 5:"~"`},
		{"a\r\rx\r", `1:"a" 2:"~" 3:"x"`},
		{"a,b\n1,\"x\n", `1:"a"|"b" ! line 2 of x.csv: a quote is not closed`},
		{"a,b\n1,\"x\"y\n", `1:"a"|"b" ! line 2 of x.csv: text follows the closing quote of a field; a quote inside quotes is written twice`},
		{"a;b,c\n1;x,y\n", `! x.csv: both ';' and ',' separate every line into equally many fields`},
		{"", ``},
	} {
		if got := strings.Join(read(c.text, 0), " "); got != c.want {
			t.Errorf("%q\ngives %s\nwant  %s", c.text, got, c.want)
		}
	}
}

func TestLongLine(t *testing.T) {
	tier.Slow(t)
	long := read("a,b\n1,"+strings.Repeat("x", MaxRecord), 0)
	if len(long) != 2 || !strings.Contains(long[1], errLong.Error()) {
		t.Errorf("a long line: %.80q", long)
	}
}

// TestForeign: other formats are recognized, and similar tables are still read.
func TestForeign(t *testing.T) {
	for text, want := range map[string]string{
		"PK\x03\x04...": "workbook", "\xd0\xcf\x11\xe0\xa1": "old Excel", "\x1f\x8b\x08": "gzip", "%PDF-1.7": "PDF",
		"-- dump\n/* x */ CREATE TABLE t(id);": "SQL", "\ufeffINSERT INTO t VALUES (1);": "SQL", "PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;": "SQL",
		"SET statement_timeout = 0;": "SQL", "COPY public.t (a, b) FROM stdin;": "SQL",
		"<!DOCTYPE html><table>": "web page", "  <html>": "web page", "\xff\xfe\x00\x00": "UTF-32",
		"create,table\n1,2\n": "", "Set Name,Price\na,1\n": "", "<5,>5\n1,2\n": "", "{id},x\n1,2\n": "", "begin,end\n1,2\n": "", "use,by\n": "", "--,a\n1,2\n": "",
	} {
		_, err := open(text, 0)
		foreign := fault.Of(err)
		switch {
		case want == "" && err != nil:
			t.Errorf("%q: %v", text, err)
		case want != "" && (foreign == nil || !strings.Contains(foreign.What, want) || foreign.Next == ""):
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

// TestLikeTheStandardLibrary: read back files that encoding/csv writes, with each separator, each
// line end, and in UTF-16.
func TestLikeTheStandardLibrary(t *testing.T) {
	seed := seed.New(t)
	rnd := rand.New(rand.NewPCG(seed, 1))
	parts := []string{"a", "Zoë", "\"", ",", ";", "\t", "\n", " ", "1", "0.5", "日"}
	for range 500 {
		width := 2 + rnd.IntN(4)
		comma := "\t;|,"[rnd.IntN(4)]
		var want [][]string
		var text bytes.Buffer
		w := csv.NewWriter(&text)
		w.Comma, w.UseCRLF = rune(comma), false
		for range 1 + rnd.IntN(20) {
			row := make([]string, width)
			for i := range row {
				for range rnd.IntN(4) {
					row[i] += parts[rnd.IntN(len(parts))]
				}
			}
			want = append(want, row)
		}
		if err := w.WriteAll(want); err != nil {
			t.Fatal(err)
		}
		file := text.String()
		if rnd.IntN(3) == 0 {
			file = inUTF16(file)
		}
		r, err := open(file, comma)
		if err != nil {
			t.Fatal(err)
		}
		for _, row := range want {
			got, err := r.Read()
			if err != nil || !slices.Equal(got.Fields, row) {
				t.Fatalf("%q: %v, %v, want %q", file, got, err, row)
			}
		}
		if _, err := r.Read(); err != io.EOF {
			t.Fatal(err)
		}
	}
}

func FuzzReader(f *testing.F) {
	for _, s := range []string{"a,b\n1,2\n", "\ufeff\"a\";\"b\"\r\n;\"\"\r", inUTF16("a\tb\n"), "sep=|\na|b"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, record := range read(text, 0) {
			if len(record) > 10*MaxRecord {
				t.Fatal("too long")
			}
		}
	})
}
