package webdav

import (
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

func TestFilesHaveTheTimeOfTheirBlock(t *testing.T) {
	var hour atomic.Int32
	at := func(hour int32) time.Time { return time.Date(2026, 3, 1, int(hour), 0, 0, 0, time.UTC) }
	d := serveWith(t, repo.Options{Now: func() time.Time { return at(hour.Load()) }})
	for _, path := range []string{"a", "b", "ab", "b"} {
		d.wants(http.StatusCreated, "PUT", path, at(hour.Add(1)).String())
	}
	for path, hour := range map[string]int32{"a": 1, "ab": 3, "b": 4, "b?at=main~1": 2, "": 4} {
		if text := d.wants(http.StatusMultiStatus, "PROPFIND", path, "", "Depth", "0"); !strings.Contains(text, at(hour).Format(http.TimeFormat)) {
			t.Errorf("%q is not of hour %d: %s", path, hour, text)
		}
	}
	_, _, head := d.do("HEAD", "deals/a", nil)
	d.wants(http.StatusCreated, "PUT", "a", "first", "If-Unmodified-Since", head.Get("Last-Modified"))
	d.wants(http.StatusPreconditionFailed, "PUT", "a", "second", "If-Unmodified-Since", head.Get("Last-Modified"))
}

func TestANameIsAFileOrAFolder(t *testing.T) {
	d := serve(t)
	d.wants(http.StatusCreated, "PUT", "file", "one")
	d.wants(http.StatusCreated, "MKCOL", "folder", "")
	d.wants(http.StatusMethodNotAllowed, "MKCOL", "file", "")
	d.wants(http.StatusMethodNotAllowed, "MKCOL", "folder", "")
	d.wants(http.StatusMethodNotAllowed, "PUT", "folder", "two")
	d.wants(http.StatusConflict, "MKCOL", "file/below", "")
	d.wants(http.StatusForbidden, "MOVE", "folder", "", "Destination", d.url+"deals/file/below")
	d.wants(http.StatusBadGateway, "MOVE", "file", "", "Destination", d.url+"deals2/file")
	d.has("/file=one")
}

func TestOnlyWindowsMaySetProperties(t *testing.T) {
	d := serve(t)
	d.wants(http.StatusCreated, "PUT", "a", "one")
	const windows, custom = `<Win32FileAttributes xmlns="urn:schemas-microsoft-com:">20</Win32FileAttributes>`, `<color xmlns="urn:x">red</color>`
	for props, want := range map[string]string{windows: "200 OK", custom: "403 Forbidden", windows + custom: "424 Failed"} {
		if text := d.wants(http.StatusMultiStatus, "PROPPATCH", "a", `<propertyupdate xmlns="DAV:"><set><prop>`+props+`</prop></set></propertyupdate>`); !strings.Contains(text, want) {
			t.Errorf("%s: %s", props, text)
		}
	}
}

// TestJudgesLitmus runs the WebDAV test suite. It may fail only where docs/reference/files.md says so.
func TestJudgesLitmus(t *testing.T) {
	tier.Needs(t)
	if _, err := exec.LookPath("litmus"); err != nil && os.Getenv("AERGO_REQUIRE_ALL_JUDGES") == "" {
		t.Skip("NOT JUDGED: litmus is not installed. This runs where it is, and make judges fails without it")
	}
	choices := []string{
		"copy_nodestcoll",                        // missing folders are created
		"copy_coll", "move_coll", "copy_shallow", // a folder with files is not replaced; copy_shallow meets what copy_coll has left
		"propset", "propget", "propmanyns", "owner_modify", "propfind_invalid2", // custom properties
	}
	cmd := exec.Command("litmus", "--keep-going", serve(t).url+"deals/", "tool", "secret")
	cmd.Dir = t.TempDir()
	out, err := cmd.CombinedOutput()
	var failed []string
	for _, line := range regexp.MustCompile(`(\w+)\.* FAIL`).FindAllSubmatch(out, -1) {
		failed = append(failed, string(line[1]))
	}
	slices.Sort(failed)
	slices.Sort(choices)
	if err != nil || !slices.Equal(slices.Compact(failed), choices) {
		t.Errorf("%v: %s", err, out)
	}
	t.Logf("%s", regexp.MustCompile(`summary for .*\n`).FindAll(out, -1))
}
