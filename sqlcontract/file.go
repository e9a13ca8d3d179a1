package sqlcontract

import (
	"bytes"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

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
		if i > 0 && '0' <= data[i-1] && data[i-1] <= '9' && isLowerHex(data[i+1:][:digits]) {
			if name, err := objectstore.ParseHash(string(data[i+1:][:digits])); err == nil {
				names = append(names, name)
			}
		}
		data = data[i+1:]
	}
}

// isLowerHex spares NamesIn the error of ParseHash for each date in the data.
func isLowerHex(text []byte) bool {
	for _, c := range text {
		if (c < '0' || c > '9') && (c < 'a' || c > 'f') {
			return false
		}
	}
	return true
}

// FileType is the type of columns and parameters that name a file. SQLite gets TEXT.
const FileType = ir.FileType

// File is a value of the type FILE. The bytes are stored outside the ledger, under the file's name; a contract sees only this
// value.
type File = ir.File

// ParseFile reads a FILE: SIZE-HASH or SIZE-HASH.TYPE.
func ParseFile(text string) (File, bool) {
	return ir.ParseFile(text)
}
