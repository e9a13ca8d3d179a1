package csvfile

import (
	"slices"
	"strings"
	"testing"
)

// TestNoByteIsReplaced reads files with invalid characters. They arrive unchanged, or the file is refused.
func TestNoByteIsReplaced(t *testing.T) {
	t.Parallel()
	if got := read("\xef\xbb\xbfM\xfcller\n", 0); !strings.HasPrefix(got[0], "! line 1 of x.csv is not UTF-8") {
		t.Errorf("after a byte order mark: %q", got)
	}
	if got := read("\xfe\xff\x00a\xd8\x3c\xdf\x75\xff\xfd", 0); !slices.Equal(got, []string{"1:\"a🍵\ufffd\""}) {
		t.Errorf("valid UTF-16: %q", got)
	}
	for _, text := range []string{"\xff\xfea\x00\x3c\xd8b\x00", "\xff\xfea\x00\x75\xdfb\x00", "\xff\xfea\x00\x3c\xd8", "\xff\xfea\x00b"} {
		if got := read(text, 0); len(got) != 1 || !strings.Contains(got[0], "its UTF-16 is damaged") {
			t.Errorf("%q: %q", text, got)
		}
	}
}
