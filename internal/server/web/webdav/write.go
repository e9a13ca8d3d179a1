package webdav

import (
	"context"
	"net/http"
	"net/url"
	"path"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// write answers a request that changes files or locks. It makes the checks that package webdav leaves out.
func (s *Server) write(w http.ResponseWriter, r *http.Request, t *tree, name string) error {
	switch {
	case r.Method == "UNLOCK":
		return t.unlock(w, r, name)
	case r.Header.Get("Content-Range") != "": // the part would replace the whole file
		return errMalformed
	}
	file, exists, err := t.lookup(r.Context(), name)
	if err != nil {
		return err
	}
	if err := t.checkVersion(r, file, exists); err != nil {
		return err
	}
	c := &change{account: t.Account}
	if c.scopes, err = t.changedBy(r, file, exists); err != nil {
		return err
	}
	if err := t.checkIf(r, c, file); err != nil {
		return err
	}
	if err := t.desk.locks.begin(c); err != nil {
		return err
	}
	defer t.desk.locks.end(c)
	if r.Method == "LOCK" {
		return t.lock(w, r, c, name, exists)
	}
	if s.delegate(w, r, t) && (r.Method == http.MethodDelete || r.Method == "MOVE") {
		t.desk.locks.releaseBelow(name)
	}
	return nil
}

// changedBy returns what a request would change. It fails if the method does not apply to the file.
func (t *tree) changedBy(r *http.Request, file info, exists bool) ([]scope, error) {
	switch r.Method {
	case "PROPPATCH":
		return []scope{{path: file.Path}}, nil
	case http.MethodDelete:
		return removing(file.Path), nil
	case "COPY", "MOVE":
		if !exists {
			return nil, statusError(http.StatusNotFound)
		}
		return t.transferring(r, file)
	case "LOCK":
		if exists {
			return nil, nil
		}
	case http.MethodPut:
		if exists && file.folder {
			return nil, statusError(http.StatusMethodNotAllowed)
		}
	case "MKCOL":
		if exists {
			return nil, statusError(http.StatusMethodNotAllowed)
		}
		if parent, exists, err := t.lookup(r.Context(), path.Dir(file.Path)); err != nil {
			return nil, err
		} else if !exists || !parent.folder {
			return nil, statusError(http.StatusConflict)
		}
	}
	return t.storing(r.Context(), file.Path)
}

// removing returns what the removal of a path changes.
func removing(name string) []scope { return []scope{{name, true}, {path: path.Dir(name)}} }

// storing returns what a write to a path changes. A new path adds a member to the nearest folder that exists.
func (t *tree) storing(ctx context.Context, name string) ([]scope, error) {
	if len(name) > maxPath {
		return nil, fault.New(fault.InvalidArgument, "Choose a shorter name.", "a path has at most %d bytes", maxPath)
	}
	for nearest := name; ; nearest = path.Dir(nearest) {
		switch is, exists, err := t.lookup(ctx, nearest); {
		case err != nil:
			return nil, err
		case exists && nearest != name && !is.folder && t.source != nil: // the contract, which refuses this for files, sees no empty folder
			return nil, fault.New(fault.InvalidArgument, "Choose another name.", "%s is a file, not a folder", nearest)
		case exists:
			return []scope{{name, true}, {path: nearest}}, nil
		}
	}
}

// transferring returns what a COPY or MOVE changes.
func (t *tree) transferring(r *http.Request, source info) ([]scope, error) {
	to, err := t.pathOf(r, r.Header.Get("Destination"))
	if err != nil {
		return nil, err
	}
	if (scope{source.Path, true}).overlaps(scope{to, true}) {
		return nil, fault.New(fault.InvalidArgument, "Choose another name.", "%s cannot be copied or moved onto itself, into itself, or over its parent folder", source.Path)
	}
	if err := t.may("put"); err != nil {
		return nil, err
	}
	t.source = &source
	scopes, err := t.storing(r.Context(), to)
	if r.Method == "MOVE" {
		scopes = append(scopes, removing(source.Path)...)
	}
	return scopes, err
}

// pathOf returns the path in the ledger for a URL in a header. It fails for another server or ledger.
func (t *tree) pathOf(r *http.Request, address string) (string, error) {
	u, err := url.Parse(address)
	if err != nil || address == "" {
		return "", errMalformed
	}
	name, ok := strings.CutPrefix(u.Path+"/", t.prefix+"/")
	if !ok || u.Host != "" && u.Host != r.Host {
		return "", statusError(http.StatusBadGateway)
	}
	return clean(name), nil
}
