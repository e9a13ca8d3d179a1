package bucket_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
)

// flawed is a bucket with one flaw.
type flawed struct {
	storetest.Memory
	flaw string
}

func (f *flawed) Create(ctx context.Context, name string, data []byte) error {
	err := f.Memory.Create(ctx, name, data)
	if f.flaw == "several winners" && errors.Is(err, objectstore.ErrExists) && strings.HasPrefix(string(data), "writer") {
		return nil
	}
	return err
}

func (f *flawed) Part(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	if f.flaw == "no ranges" {
		offset = 0
	}
	return f.Memory.Part(ctx, name, offset, length)
}

func (f *flawed) List(ctx context.Context, prefix, after string) ([]string, error) {
	names, err := f.Memory.List(ctx, prefix, after)
	switch f.flaw {
	case "unsorted lists":
		slices.Reverse(names)
	case "only one page":
		names = names[:min(3, len(names))]
	case "no start-after":
		return f.Memory.List(ctx, prefix, "")
	case "no prefix":
		return f.Memory.List(ctx, "", after)
	}
	return names, err
}

func (f *flawed) Delete(ctx context.Context, names ...string) error {
	if f.flaw == "no deletion" {
		return nil
	}
	return f.Memory.Delete(ctx, names...)
}

func TestCheckFindsEachFlaw(t *testing.T) {
	for _, flaw := range []string{"several winners", "no ranges", "unsorted lists", "only one page", "no start-after", "no prefix", "no deletion"} {
		b := &flawed{flaw: flaw}
		if err := bucket.Check(t.Context(), b); !fault.Is(err, fault.StoreUnsafe) {
			t.Errorf("%s: %v", flaw, err)
		}
		if left, _ := b.Memory.List(t.Context(), "", ""); len(left) > 0 && flaw != "no deletion" {
			t.Errorf("%s: the check leaves %q", flaw, left)
		}
	}
}
