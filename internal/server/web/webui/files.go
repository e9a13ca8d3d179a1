package webui

import (
	"cmp"
	"errors"
	"io"
	"net/url"
	"path"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/history"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Folder is the listing of a folder.
type Folder struct {
	Path    string   `json:"path"`
	Folders []string `json:"folders"` // their names
	Files   []File   `json:"files"`
	More    bool     `json:"more"` // there are files after these
}

// File is a file, or one of its versions.
type File struct {
	Path string `json:"path"`
	Size int64  `json:"size"`
	Hash string `json:"hash"`
}

// FileLife is a file with its versions.
type FileLife struct {
	File
	Versions []FileVersion `json:"versions"` // the newest first
	More     bool          `json:"more"`     // there are older ones

	Kind    string          `json:"-"` // of the preview: picture, pdf, text or empty
	Text    string          `json:"-"` // the beginning of a text
	Cut     bool            `json:"-"` // the text is truncated
	Missing *jsonview.Error `json:"-"` // why the contents are unavailable
}

// FileVersion is a file after a call. It has no hash if the call has removed it.
type FileVersion struct {
	jsonview.Cause
	File
}

func fileOf(f aergofs.File) File { return File{Path: f.Path, Size: f.Size, Hash: f.Name.String()} }

// filesPage shows a folder or a file. The path is a query parameter, so that a name ending in .csv is not taken for a page
// format.
func filesPage(v *visit) (page, error) {
	name := path.Clean("/" + v.Asked("path"))
	f, err := aergofs.Find(v, v.repo, v.At(), name)
	if err == nil {
		return v.file(f)
	}
	if !fault.Is(err, fault.NoSuchPath) {
		return page{}, err
	}
	list, folders, err := aergofs.Folder(v, v.repo, v.At(), name)
	if err == nil && name != "/" && len(list)+len(folders) == 0 {
		err = fault.New(fault.NoSuchPath, "Open the parent folder, or choose an earlier day.", "there is no file %s", name)
	}
	if err != nil {
		return page{}, err
	}
	d := Folder{Path: name, Folders: append([]string{}, folders...)}
	if v.format != ".csv" {
		list = list[min((v.Number()-1)*rowLines, len(list)):]
		d.More = len(list) > rowLines
		list = list[:min(rowLines, len(list))]
	}
	d.Files = slicesx.Map(list, fileOf)
	return page{name: "files", Title: "Files", Data: d, list: d.Files}, nil
}

// file shows a file with a preview, and its versions with their authors.
func (v *visit) file(f aergofs.File) (page, error) {
	l := FileLife{File: fileOf(f), Versions: []FileVersion{}}
	p := page{name: "file", Title: path.Base(f.Path)}
	err := history.RowLog(v, v.Ledger, v.At(), ledger.FilesContract+"."+ledger.FilesTable, []any{f.Path}, func(e history.RowEntry) error {
		if l.More = len(l.Versions) == v.lines(historyLines); l.More {
			return fault.ErrEnough
		}
		cause, err := jsonview.CauseWithAuthors(v, e)
		if err != nil {
			return err
		}
		is := FileVersion{Cause: cause, File: File{Path: f.Path}}
		if len(e.Change.New) > 1 {
			version, _ := e.Change.New[1].(string)
			if f, ok := sqlcontract.ParseFile(version); ok {
				is.Size, is.Hash = f.Size, f.Name.String()
			}
		}
		l.Versions = append(l.Versions, is)
		return nil
	})
	if err := cmp.Or(fault.Enough(err), v.checkComplete(l.More)); err != nil {
		return p, err
	}
	if v.format == "" {
		if err := l.preview(aergofs.Open(v.repo, f)); err != nil {
			return p, err
		}
	}
	if l.Kind == "pdf" {
		p.policy = policy + "; frame-src 'self'"
	}
	p.Data, p.list = l, l.Versions
	return p, nil
}

// preview finds out what a page can show of the file.
func (l *FileLife) preview(in io.ReaderAt, err error) error {
	if err != nil {
		if fault.Of(err) == nil {
			return err
		}
		l.Missing = jsonview.Problem(err)
		return nil
	}
	switch strings.ToLower(path.Ext(l.Path)) {
	case ".png", ".jpg", ".jpeg", ".gif", ".webp", ".avif", ".svg":
		l.Kind = "picture"
		return nil
	case ".pdf":
		l.Kind = "pdf"
		return nil
	}
	text := make([]byte, min(l.Size, maxText))
	if _, err := in.ReadAt(text, 0); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	l.Cut = l.Size > maxText
	for n := 0; l.Cut && n < utf8.UTFMax && !utf8.Valid(text); n++ { // the last letter may be cut
		text = text[:len(text)-1]
	}
	if utf8.Valid(text) && !strings.Contains(string(text), "\x00") {
		l.Kind, l.Text = "text", string(text)
	}
	return nil
}

// FilesAt returns the address of the page of a file or folder.
func (v *visit) FilesAt(elements ...string) string {
	return address(v.Place+"/files", url.Values{"path": {path.Join(elements...)}}, v.At())
}

// Folders returns the addresses of the folders above a file or folder, from the first one.
func (v *visit) Folders(name string) (list []struct{ Name, At string }) {
	for parts, i := strings.Split(strings.Trim(name, "/"), "/"), 0; i < len(parts); i++ {
		list = append(list, struct{ Name, At string }{parts[i], v.FilesAt(append([]string{"/"}, parts[:i+1]...)...)})
	}
	return list
}

// Bytes returns the address of the bytes of a file, as of a revision.
func (v *visit) Bytes(name, at string) string {
	return address("/-/files"+v.Place+name, url.Values{}, at)
}
