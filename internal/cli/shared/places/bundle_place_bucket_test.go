package places

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
)

func TestBundleInBucket(t *testing.T) {
	at := bucketPlace{t.Context(), bucket.Folder(t.TempDir()), "s3://attic/old.bundle"}
	data := bytes.Repeat([]byte("seven b"), pieceSize/6)
	upload := func(end error) error {
		return at.Create(func(w io.Writer) error {
			_, err := w.Write(data)
			return cmp.Or(err, end)
		})
	}
	if err := upload(context.Canceled); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	if _, err := at.Open(); !fault.Is(err, fault.Unreachable) {
		t.Fatalf("after an interrupted upload: %v", err)
	}
	if first, second := upload(nil), upload(nil); first != nil || !errors.Is(second, fs.ErrExist) {
		t.Fatal(first, second)
	}
	file, err := at.Open()
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(file); err != nil || !bytes.Equal(got, data) {
		t.Fatalf("%d of %d bytes, %v", len(got), len(data), err)
	}
	_, err = file.Seek(0, io.SeekStart)
	if err := errors.Join(err, at.bucket.Delete(t.Context(), file.(*bucketPieces).name(1))); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadAll(file); !fault.Is(err, fault.Unreachable) {
		t.Fatalf("without its last piece: %v", err)
	}
}
