package webdav

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/xml"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// lockInfo is the body of a LOCK request.
type lockInfo struct {
	XMLName   xml.Name  `xml:"lockinfo"`
	Exclusive *struct{} `xml:"lockscope>exclusive"`
	Shared    *struct{} `xml:"lockscope>shared"`
	Write     *struct{} `xml:"locktype>write"`
	Owner     struct {
		Text string `xml:",chardata"`
		Href string `xml:"href"`
	} `xml:"owner"`
}

// owner encodes the owner anew. The client's own XML may use prefixes that a response does not declare.
func (i lockInfo) owner() string {
	if i.Owner.Href != "" {
		return "<D:href>" + html.EscapeString(i.Owner.Href) + "</D:href>"
	}
	return html.EscapeString(i.Owner.Text)
}

// lock answers LOCK. A request without a body refreshes a lock, and one for a new path creates an empty file.
func (t *tree) lock(w http.ResponseWriter, r *http.Request, c *change, name string, exists bool) error {
	if err := t.checkMayLock(); err != nil {
		return err
	}
	expires := time.Now().Add(lockTime(r))
	var asked lockInfo
	err := xml.NewDecoder(r.Body).Decode(&asked)
	if err == io.EOF {
		l, err := t.desk.locks.refresh(c, name, expires)
		if err == nil {
			t.sendLock(w, http.StatusOK, l)
		}
		return err
	}
	depth := cmp.Or(strings.ToLower(r.Header.Get("Depth")), "infinity")
	l := lock{scope: scope{name, depth == "infinity"}, shared: asked.Shared != nil, token: "aergo:" + rand.Text(), account: t.Account, owner: asked.owner(), expires: expires}
	if err != nil || asked.Write == nil || l.shared == (asked.Exclusive != nil) || !l.deep && depth != "0" || len(l.owner) > maxOwner {
		return errMalformed
	}
	if err := t.desk.locks.grant(c, l); err != nil {
		return err
	}
	status := http.StatusOK
	if !exists {
		if err := t.createEmpty(r.Context(), name); err != nil {
			_ = t.desk.locks.release(t.Account, name, l.token) // fails only if the lock has ended already
			return err
		}
		status = http.StatusCreated
	}
	w.Header().Set("Lock-Token", "<"+l.token+">")
	t.sendLock(w, status, l)
	return nil
}

// checkMayLock refuses an account that cannot change files. A lock makes no call that the ledger could refuse, but keeps the writers out.
func (t *tree) checkMayLock() error {
	head, err := t.block()
	if err != nil {
		return err
	}
	may, err := t.Repository.Ledger().MayChangeFiles(head.State, t.Account)
	if err != nil || may {
		return err
	}
	return fault.New(fault.PermissionDenied, "An admin can allow it: aergo grant editor --contract aergofs --to WHO",
		"you may not lock files, because your account lacks the right to change them")
}

// lockTime returns how long the lock of a request lasts.
func lockTime(r *http.Request) time.Duration {
	var seconds uint32
	if _, err := fmt.Sscanf(r.Header.Get("Timeout"), "Second-%d", &seconds); err != nil || seconds == 0 {
		return maxLockTime
	}
	return min(time.Duration(seconds)*time.Second, maxLockTime)
}

// createEmpty stores an empty file. It fails if somebody has stored another one there meanwhile.
func (t *tree) createEmpty(ctx context.Context, name string) error {
	t.seen = aergofs.File{Path: name}
	f, err := t.create(ctx, name)
	if err != nil {
		return err
	}
	return f.Close()
}

// unlock answers UNLOCK.
func (t *tree) unlock(w http.ResponseWriter, r *http.Request, name string) error {
	token := strings.Trim(r.Header.Get("Lock-Token"), "<>")
	if token == "" {
		return errMalformed
	}
	if err := t.desk.locks.release(t.Account, name, token); err != nil {
		return err
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

func (t *tree) sendLock(w http.ResponseWriter, status int, l lock) {
	w.Header().Set("Content-Type", "application/xml; charset=utf-8")
	w.WriteHeader(status)
	fmt.Fprintf(w, `%s<D:prop xmlns:D="DAV:"><D:lockdiscovery>%s</D:lockdiscovery></D:prop>`, xml.Header, t.describe(l))
}

// describe returns a lock as XML. Only its account sees the token, and only members see the owner.
func (t *tree) describe(l lock) string {
	kind, depth, owner, token := "exclusive", "0", "", ""
	if l.shared {
		kind = "shared"
	}
	if l.deep {
		depth = "infinity"
	}
	if t.Member {
		owner = "<D:owner>" + l.owner + "</D:owner>"
	}
	if l.account == t.Account {
		token = "<D:locktoken><D:href>" + l.token + "</D:href></D:locktoken>"
	}
	root := url.URL{Path: t.prefix + l.path}
	return fmt.Sprintf(`<D:activelock xmlns:D="DAV:"><D:locktype><D:write/></D:locktype><D:lockscope><D:%s/></D:lockscope><D:depth>%s</D:depth>`+
		`%s<D:timeout>Second-%.0f</D:timeout>%s<D:lockroot><D:href>%s</D:href></D:lockroot></D:activelock>`,
		kind, depth, owner, max(0, time.Until(l.expires).Seconds()), token, html.EscapeString(root.EscapedPath()))
}
