package webdav

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
)

const exclusive = `<x:lockinfo xmlns:x="DAV:"><x:lockscope><x:exclusive/></x:lockscope><x:locktype><x:write/></x:locktype><x:owner><x:href>R&amp;D</x:href></x:owner></x:lockinfo>`

// locks takes a lock, and returns its token in angle brackets.
func (d deals) locks(path, depth string) string {
	d.Helper()
	status, text, head := d.do("LOCK", "deals/"+path, strings.NewReader(exclusive), "Depth", depth)
	if status/100 != 2 {
		d.Fatalf("LOCK %s: %d %s", path, status, text)
	}
	return head.Get("Lock-Token")
}

func TestALockedFileStays(t *testing.T) {
	d := serve(t)
	const file, onMac = "a/caf%C3%A9", "a/cafe%CC%81"
	d.wants(http.StatusCreated, "PUT", file, "mine")
	d.wants(http.StatusCreated, "PUT", "other", "theirs")
	token, otherToken := d.locks(file, "0"), d.locks("other", "0")
	d.wants(http.StatusLocked, "PUT", onMac, "theirs")
	d.wants(http.StatusLocked, "PUT", file, "theirs", "If", "<"+d.url+"deals/other> ("+otherToken+")")
	d.wants(http.StatusLocked, "LOCK", onMac, exclusive)
	d.wants(http.StatusLocked, "LOCK", "", exclusive)
	d.wants(http.StatusLocked, "DELETE", "a", "")
	d.wants(http.StatusLocked, "MOVE", "a", "", "Destination", d.url+"deals/b")
	d.wants(http.StatusLocked, "COPY", "other", "", "Destination", d.url+"deals/"+onMac)
	d.wants(http.StatusPreconditionFailed, "PUT", file, "x", "If", "("+token+` ["older"])`)
	d.wants(http.StatusBadRequest, "PUT", file, "x", "If", "("+token)

	// Bob sees who has the lock, and cannot use its token.
	d.must(d.Change(ctx, alice, dd.Grant{Role: dd.Writer, Pattern: "main", Account: keys.Account(keyOf("bob"))}))
	d.must(d.Change(ctx, alice, dd.EditorGrant(keys.Account(keyOf("bob")))))
	bob := []string{"Stranger", "1", "Token", "bob", "Depth", "0", "If", "(" + token + ")", "Lock-Token", token}
	if text := d.wants(http.StatusMultiStatus, "PROPFIND", onMac, "", bob...); !strings.Contains(text, "<D:href>R&amp;D<") || strings.Contains(text, "locktoken") {
		t.Errorf("Bob sees %s", text)
	}
	d.wants(http.StatusLocked, "PUT", file, "theirs", bob...)
	d.wants(http.StatusForbidden, "UNLOCK", file, "", bob...)
	d.has("/a/café=mine /other=theirs")

	// An editor saves by moving a new file over the locked one. The lock ends only with the file.
	d.wants(http.StatusCreated, "PUT", "a/new", "saved")
	d.wants(http.StatusNoContent, "MOVE", "a/new", "", "Destination", d.url+"deals/"+file, "If", "<"+d.url+"deals/"+onMac+"> ("+token+")")
	d.wants(http.StatusLocked, "PUT", file, "theirs")
	d.wants(http.StatusNoContent, "DELETE", "a", "", "If", "("+token+")")
	d.wants(http.StatusCreated, "PUT", file, "theirs")
}

func TestALockedFolderKeepsItsMembers(t *testing.T) {
	d := serve(t)
	d.wants(http.StatusCreated, "PUT", "a/old", "one")
	d.locks("a", "0")
	d.wants(http.StatusLocked, "PUT", "a/deep/new", "")
	d.wants(http.StatusLocked, "MKCOL", "a/new", "")
	d.wants(http.StatusLocked, "LOCK", "a/new", exclusive)
	d.wants(http.StatusLocked, "DELETE", "a/old", "")
	d.wants(http.StatusCreated, "PUT", "a/old", "two")
	d.locks("ab", "0")
	d.has("/a/old=two /ab=")
}

func TestNoLockIsGrantedDuringAWrite(t *testing.T) {
	d := serve(t)
	d.wants(http.StatusCreated, "PUT", "a", "one")
	q := httptest.NewRequest("PUT", d.url+"deals/a", &meanwhile{strings.NewReader("two"), func() { d.wants(http.StatusLocked, "LOCK", "a", exclusive) }})
	q.SetBasicAuth("tool", "secret")
	d.server.ServeHTTP(httptest.NewRecorder(), q)
	d.locks("a", "0")
	d.has("/a=two")
}

func TestLocksAreBoundedAndExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var table lockTable
		l := lock{scope: scope{path: "/a"}, shared: true, expires: time.Now().Add(maxLockTime)}
		for n := range maxLocks + 1 {
			if err := table.grant(nil, l); (err == nil) != (n < maxLocks) {
				t.Fatalf("lock %d: %v", n, err)
			}
		}
		time.Sleep(maxLockTime)
		if err := table.begin(&change{scopes: removing("/a")}); err != nil {
			t.Error(err)
		}
	})
}
