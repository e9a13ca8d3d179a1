package edit

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// sends stores bytes as the route for uploads does, and returns the input that gives them a path.
func (o office) sends(who, path, text string) input {
	w := o.repo.Files().NewWriter()
	stored, err := w.Write(strings.NewReader(text))
	o.check(err)
	o.check(w.Flush())
	o.check(o.repo.Node(nil).NoteFile(keys.Account(ledgertest.Key(who)), stored.Name))
	return input{"path": path, "file": sqlcontract.File{Size: stored.Size, Name: stored.Name}.String()}
}

func TestUploads(t *testing.T) {
	o := withEditors(t)
	onMain := func(files ...input) input { return input{"branch": "main", "files": files} }
	a := o.sends("bob", "/a", "one")
	o.does("bob", "upload-files", onMain(a, a), "two files")
	o.does("bob", "upload-files", onMain(a, o.sends("bob", "/a/b", "two")), "only the files before /a/b")
	again := onMain(o.sends("bob", "/a", "three"))
	if e := o.describe("bob", "upload-files", again); !strings.Contains(e.Summary.Warning, "replaces") {
		t.Errorf("no warning: %+v", e)
	}
	o.does("bob", "upload-files", again, "Done")
	o.does("bob", "upload-files", onMain(o.sends("carol", "/c", "hers")), "contents are not here")
}

func TestANewerVersionIsNotReplaced(t *testing.T) {
	o := withEditors(t)
	head, err := o.repo.Ledger().Resolve("main")
	o.check(err)
	seen := head.String()
	o.does("carol", "save-file", input{"branch": "main", "seen": seen, "path": "/a", "text": "hers"}, "Done")
	o.does("bob", "save-file", input{"branch": "main", "seen": seen, "path": "/a", "text": "his"}, "has changed since")
	o.does("bob", "delete-file", input{"branch": "main", "seen": seen, "path": "/a"}, "has changed since")
	o.does("bob", "upload-files", input{"branch": "main", "seen": seen, "files": []input{o.sends("bob", "/a", "his")}}, "has changed since")
	o.does("bob", "save-file", input{"branch": "main", "seen": seen, "path": "/b", "text": "his"}, "Done")
}

// The command and WebDAV look for é as one letter, so a page must not store it as e and an accent.
func TestAPathHasOneSpelling(t *testing.T) {
	o := withEditors(t)
	const composed, decomposed = "/caf\u00e9", "/cafe\u0301"
	both := []input{o.sends("bob", composed, "one"), o.sends("bob", decomposed, "two")}
	o.does("bob", "upload-files", input{"branch": "main", "files": both}, "two files")

	o.does("bob", "upload-files", input{"branch": "main", "files": both[1:]}, "Done")
	o.does("bob", "delete-file", input{"branch": "main", "path": composed}, "Done")

	o.does("bob", "save-file", input{"branch": "main", "path": decomposed, "text": "three"}, "Done")
	o.does("bob", "delete-file", input{"branch": "main", "path": composed}, "Done")
}
