package webdav

import (
	"net/http"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
)

const (
	errMalformed    = statusError(http.StatusBadRequest)
	errPrecondition = statusError(http.StatusPreconditionFailed)
)

// checkVersion evaluates the conditional headers of HTTP for a write.
func (t *tree) checkVersion(r *http.Request, file info, exists bool) error {
	names := func(header string) bool {
		list := strings.Join(r.Header.Values(header), ",")
		return exists && (list == "*" || strings.Contains(list, file.etag()))
	}
	match := r.Header.Get("If-Match") != ""
	if match && !names("If-Match") || names("If-None-Match") {
		return errPrecondition
	}
	if match || r.Header.Get("If-None-Match") != "" {
		t.seen = file.File
	}
	since, err := http.ParseTime(r.Header.Get("If-Unmodified-Since"))
	if err != nil || match || !exists { // RFC 9110 ignores the header then
		return nil
	}
	t.seen = file.File
	if err := t.pinHead(); err != nil {
		return err
	}
	modified, err := t.modified(file)
	if err == nil && modified.Unix() > since.Unix() {
		return errPrecondition
	}
	return err
}

// The If header (RFC 4918, section 10.4) has lists of conditions: <URL> (<lock token> ["etag"]) (Not <lock token>)
const conditionSyntax = `\s*((?i)not)?\s*(?:<([^>]+)>|\[([^\]]+)\])`

var (
	ifCondition = lazyregexp.New(conditionSyntax)
	ifList      = lazyregexp.New(`^\s*(?:<([^>]+)>)?\s*\(((?:` + conditionSyntax + `)+)\s*\)`)
)

// checkIf evaluates the If header, and adds its lock tokens to c. All conditions of one list must be true. They are about the last
// URL before the list, or else about the request's own file and the locks that c touches.
func (t *tree) checkIf(r *http.Request, c *change, own info) error {
	header := strings.TrimSpace(strings.Join(r.Header.Values("If"), " "))
	if header == "" {
		return nil
	}
	file, locks := own, t.desk.locks.on(append([]scope{{path: own.Path}}, c.scopes...)...)
	var result error = errPrecondition
	for header != "" {
		list := ifList().FindStringSubmatch(header)
		if list == nil || len(header) > maxConditions {
			return errMalformed
		}
		header = header[len(list[0]):]
		if address := list[1]; address != "" {
			file, locks = info{}, nil
			if name, err := t.pathOf(r, address); err == nil {
				if file, _, err = t.lookup(r.Context(), name); err != nil {
					return err
				}
				locks = t.desk.locks.on(scope{path: name})
			}
		}
		if t.evaluate(list[2], c, file, locks) {
			result = nil
		}
	}
	return result
}

// evaluate reports whether a list of conditions is true of a file with its locks.
func (t *tree) evaluate(list string, c *change, file info, locks []lock) bool {
	all, namesVersion := true, false
	for _, condition := range ifCondition().FindAllStringSubmatch(list, -1) {
		negated, token, etag := condition[1] != "", condition[2], condition[3]
		matches := etag == file.etag()
		namesVersion = namesVersion || matches
		if token != "" {
			c.tokens = append(c.tokens, token)
			matches = slices.ContainsFunc(locks, func(l lock) bool { return l.token == token })
		}
		all = all && matches != negated
	}
	if all && namesVersion && t.seen.Path == "" {
		t.seen = file.File
	}
	return all
}
