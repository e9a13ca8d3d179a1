package webui

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"mime"
	"net/http"
	"net/url"
	"path"
	"runtime"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// templateData is the data for a template.
type templateData struct {
	*visit
	page
	Problem *jsonview.Error
}

// wantsData reports whether the visitor has asked for the data of a page, which needs nothing that only its template shows.
func (v *visit) wantsData() bool { return v.format == ".json" || v.format == ".csv" }

// write answers with a page in the format that the visitor wants.
func (v *visit) write(w http.ResponseWriter, p page, err error) {
	if err == nil && p.to != "" {
		if at := v.At(); at != "" {
			p.to += "?" + url.Values{"at": {at}}.Encode()
		}
		http.Redirect(w, v.r, v.Place+p.to, http.StatusSeeOther)
		return
	}
	var text bytes.Buffer
	kind, status := "text/html; charset=utf-8", http.StatusOK
	switch {
	case err != nil:
		status = v.problem(&text, &kind, p, err)
	case v.format == ".json":
		kind, err = "application/json", jsonview.Write(&text, p.Data)
	case v.format == ".csv":
		var lines string
		kind = "text/csv; charset=utf-8; header=present"
		lines, err = v.csvOf(p.list)
		text.WriteString(lines)
	case v.format == ".xlsx":
		kind = workbookType
		w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": path.Base(v.Path) + v.format}))
		text.Write(p.workbook)
	case v.format == ".proof" && p.proof != nil:
		var data []byte
		kind = "application/octet-stream"
		if data, err = v.prove(p.proof); err == nil {
			w.Header().Set("Content-Disposition", `attachment; filename="`+p.name+`.proof"`)
		}
		text.Write(data)
	default:
		err = templates()[p.name].ExecuteTemplate(&text, "page", templateData{visit: v, page: p})
	}
	if err != nil && status == http.StatusOK {
		text.Reset()
		status = v.problem(&text, &kind, page{}, err) // the page's own template would fail again
	}
	awaitQuantum(v.began)
	h := w.Header()
	h.Set("Content-Type", kind)
	h.Set("Vary", "Cookie")
	h.Set("Cache-Control", "private, no-cache")
	if p.policy != "" {
		h.Set("Content-Security-Policy", p.policy)
	}
	if status != http.StatusOK {
		w.WriteHeader(status)
		_, _ = text.WriteTo(w) // fails only if the client has disconnected
		return
	}
	if p.forever && v.format != "" && !v.Restricted() { // the header of a web page changes with branches and logins
		keeper := "private, "
		if v.Account == "" && v.r.Header.Get("Cookie") == "" { // everybody gets this page
			keeper = "public, "
		}
		h.Set("Cache-Control", keeper+immutableCache)
	}
	sum := sha256.Sum256(text.Bytes())
	h.Set("ETag", fmt.Sprintf(`"%x"`, sum[:16]))
	http.ServeContent(w, v.r, "", time.Time{}, bytes.NewReader(text.Bytes()))
}

// awaitQuantum returns a whole number of timing quanta after began. Go sleeps for whole milliseconds, so a sleep alone would end as much
// later as it began, and hide nothing.
func awaitQuantum(began time.Time) {
	end := began.Add(time.Since(began).Truncate(timingQuantum) + timingQuantum)
	time.Sleep(time.Until(end) - 1300*time.Microsecond)
	for time.Now().Before(end) {
		runtime.Gosched()
	}
}

// problem writes an error into the response, and returns its status. The visitor gets no details of an internal error.
func (v *visit) problem(text *bytes.Buffer, kind *string, p page, err error) int {
	refusal := v.Refuse(v.Place+v.Path, gateway.KeyClient(v.r, nil), err)
	status, why := refusal.Status, jsonview.Problem(refusal.Fault)
	why.Next = fault.ForProtocol(why.Next, nil)
	switch status {
	case http.StatusUnauthorized: // a browser would ask for a password
		status = http.StatusForbidden
	case http.StatusConflict, http.StatusUnprocessableEntity, http.StatusBadGateway:
		status = http.StatusBadRequest
	}
	if v.format != "" {
		*kind = "application/json"
		_ = jsonview.Write(text, jsonview.ErrorDocument{Error: *why})
		return status
	}
	if p.name == "" {
		p.name, p.Title = "problem", "This did not work"
	}
	if err := templates()[p.name].ExecuteTemplate(text, "page", templateData{visit: v, page: p, Problem: why}); err != nil {
		v.Failed(v.Place+v.Path, err)
	}
	return status
}

// placeIn returns the place of a ledger in a path, which perhaps leads to one of its pages.
func placeIn(path string) string {
	place := strings.Trim(path, "/")
	for pattern := range pages {
		if name, _, _ := strings.Cut(pattern[strings.Index(pattern, "/")+1:], "/"); !strings.HasPrefix(name, "{") {
			before, _, _ := strings.Cut(place+"/", "/"+name+"/")
			place = strings.Trim(before, "/")
		}
	}
	return cmp.Or(place, "NAME")
}

// refuse answers if the path has no ledger that the visitor may read. Missing and hidden ledgers look the same.
func (p *Pages) refuse(w http.ResponseWriter, r *http.Request, client gateway.Client, err error) {
	if refusal := p.Refuse(r.URL.Path, client, err); refusal.Fault != sync.Denied() {
		refusal.SetHeaders(w.Header())
		http.Error(w, refusal.Fault.Error()+"\n"+refusal.Fault.Next, refusal.Status)
		return
	}
	var text bytes.Buffer
	if err := templates()["door"].ExecuteTemplate(&text, "door", map[string]any{"Server": p.Server, "Address": p.Clone(placeIn(r.URL.EscapedPath()), objectstore.Hash{}), "Login": p.Login, "Host": p.Host != nil, "Invited": p.invited(r) != nil}); err != nil {
		p.Failed(r.URL.Path, err)
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	status := http.StatusNotFound
	if ext := path.Ext(r.URL.Path); ext == ".csv" || ext == ".json" || ext == ".xlsx" { // spreadsheets send a token only after this
		w.Header().Set("WWW-Authenticate", `Basic realm="aergo-git", charset="UTF-8"`)
		status = http.StatusUnauthorized
	}
	w.WriteHeader(status)
	_, _ = text.WriteTo(w)
}
