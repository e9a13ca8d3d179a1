package webui

import (
	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// descriptionPath is the file that describes a ledger. As a file, the description is signed, and has a history and branches.
const descriptionPath = "/description.txt"

// description is the text at the top of the front page.
type description struct {
	Path     string
	Text     string
	Partial  bool // the file is too long, no text, or not on this server
	Editable bool
}

// Description reads the description at the chosen revision.
func (v *visit) Description() (description, error) {
	d := description{Path: descriptionPath}
	f, err := aergofs.Find(v, v.repo, v.At(), descriptionPath)
	if err == nil {
		file := FileLife{File: fileOf(f)}
		err = file.preview(aergofs.Open(v.repo, f))
		d.Text, d.Partial = file.Text, file.Cut || file.Kind != "text"
	}
	if err != nil && !fault.Is(err, fault.NoSuchPath) {
		return d, err
	}
	writable, err := v.Writable()
	d.Editable = writable && !d.Partial // saving a part would lose the rest
	return d, err
}
