package objectstore

import (
	"bytes"
	"context"
	"testing"
)

// oneObject is a bucket that has the same bytes under each name.
type oneObject struct {
	Bucket
	data []byte
}

func (b oneObject) Part(_ context.Context, _ string, offset, length int64) ([]byte, error) {
	return b.data[offset : offset+length], nil
}

// Whoever writes a base chooses the names of its objects. A name that another store uses too gives neither store the other's bytes.
func TestStoresShareNoPiecesByName(t *testing.T) {
	for _, data := range [][]byte{[]byte("forged"), []byte("honest")} {
		list, sum := hashPieces(data)
		f := &farFile{
			baseFile: baseFile{Object: filePrefix + "0123456789abcdef0123456789abcdef", Size: uint64(len(data)), Hash: sum},
			fs:       &coldFS{remote: &Remote{Bucket: oneObject{data: append(bytes.Clone(data), list...)}}},
		}
		got := make([]byte, len(data))
		if _, err := f.ReadAt(got, 0); err != nil || !bytes.Equal(got, data) {
			t.Errorf("%q is read as %q: %v", data, got, err)
		}
	}
}
