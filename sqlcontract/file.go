package sqlcontract

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/objectstore"
)

// FileType is the type of columns and parameters that name a file. SQLite gets TEXT.
const FileType = "FILE"

// File is a value of the type FILE. The bytes are stored outside the ledger, under the file's name; a contract sees only this
// value.
type File struct {
	Size int64 // in bytes
	Name objectstore.Hash
	Type string // up to 16 small letters and digits, such as pdf, or ""
}

// ParseFile reads a FILE: SIZE-HASH or SIZE-HASH.TYPE.
func ParseFile(text string) (File, bool) {
	size, hash, kind, ok := sqlfunc.ParseFile(text)
	if !ok {
		return File{}, false
	}
	name, err := objectstore.ParseHash(hash)
	return File{Size: size, Name: name, Type: kind}, err == nil
}

// String formats the file as the text that contracts see.
func (f File) String() string {
	text := fmt.Sprintf("%d-%s", f.Size, f.Name)
	if f.Type != "" {
		text += "." + f.Type
	}
	return text
}

// Files returns the files that the arguments name; it returns none if the arguments are erased. Only arguments show to whom a
// file belongs: their signer has the bytes or may read them, whereas a contract can construct the text of any FILE.
func (t Transaction) Files() (list []File, err error) {
	if len(NamesIn(t.Arguments)) == 0 { // nearly always
		return nil, nil
	}
	_, args, err := t.Read()
	for _, name := range slices.Sorted(maps.Keys(args)) {
		if text, ok := args[name].(string); ok {
			if f, ok := ParseFile(text); ok {
				list = append(list, f)
			}
		}
	}
	return list, err
}

// NamesIn returns all possible file names in encoded data: 64 hexadecimal digits after a digit and a dash.
func NamesIn(data []byte) (names []objectstore.Hash) {
	const digits = 2 * objectstore.HashSize
	for {
		i := bytes.IndexByte(data, '-')
		if i < 0 || len(data) < i+1+digits {
			return names
		}
		if i > 0 && '0' <= data[i-1] && data[i-1] <= '9' {
			if name, err := objectstore.ParseHash(string(data[i+1:][:digits])); err == nil {
				names = append(names, name)
			}
		}
		data = data[i+1:]
	}
}

// fileColumns returns the SQL of a table with TEXT in place of FILE, and a CHECK for each such column. end is the token of the
// table's closing parenthesis. Offsets in the source stay valid.
func (p *parser) fileColumns(o *object, end int) string {
	sql, start := []byte(p.counting(o.from, end+1)), p.Tokens[o.from].Start
	for _, d := range definitions(p.Source, o.from, o.to) {
		if t := p.Tokens[d.from+1]; !d.constraint && p.Upper(d.from+1) == FileType {
			copy(sql[t.Start-start:], "TEXT")
		}
	}
	sql = sql[:len(sql)-1]
	for _, name := range o.files {
		// Other programs read exported tables, so this calls no function of ours.
		sql = fmt.Appendf(sql, `, CONSTRAINT "%s is a file" CHECK (%s GLOB '[0-9]*-*' AND length(unhex(substr(%[2]s, instr(%[2]s, '-') + 1, 64))) = 32)`, name, aergosql.Name(name))
	}
	return string(sql) + ")"
}
