package webdav

import (
	"encoding/xml"
	"net/http"
	"time"

	"golang.org/x/net/webdav"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
)

// pinHead fixes the block from which a request takes times. It precedes the lookup of a file, so that old contents never get the
// time of a newer version.
func (t *tree) pinHead() (err error) {
	if t.head.ID.IsZero() {
		t.head, err = t.block()
	}
	return err
}

// modified returns the time of the last block that may have changed a file. That includes any block of which this replica has only
// the header. A folder has the time of the head.
func (t *tree) modified(file info) (time.Time, error) {
	if file.folder {
		return time.UnixMilli(t.head.Time), nil
	}
	l := t.View.Ledger()
	last, err := t.desk.shallowTimes.Do(t.head.ID, func() (int64, error) {
		b, _, err := l.Since(t.head)
		return b.Time, err
	})
	if err != nil {
		return time.Time{}, err
	}
	row, err := wire.AppendKey(nil, ledger.FilesContract, ledger.FilesTable, file.Path)
	if err != nil {
		return time.Time{}, err
	}
	err = l.History().Changed(l.Store().ScanIndex, t.head.ID, row, false, func(b branch.Block) (bool, error) {
		last = max(last, b.Time)
		return false, nil
	})
	return time.UnixMilli(last), err
}

// DeadProps implements webdav.DeadPropsHolder, which is the only way to supply lockdiscovery.
func (o *readFile) DeadProps() (map[xml.Name]webdav.Property, error) {
	p := webdav.Property{XMLName: xml.Name{Space: "DAV:", Local: "lockdiscovery"}}
	if o.t.at == "" {
		for _, l := range o.t.desk.locks.on(scope{path: o.Path}) {
			p.InnerXML = append(p.InnerXML, o.t.describe(l)...)
		}
	}
	return map[xml.Name]webdav.Property{p.XMLName: p}, nil
}

// windowsNamespace has the times and attributes that Explorer sets after each copy.
const windowsNamespace = "urn:schemas-microsoft-com:"

// Patch implements webdav.DeadPropsHolder. A ledger has no place for properties, so setting one is refused. Those of Windows are
// ignored instead, because a refusal would fail the copy.
func (o *readFile) Patch(patches []webdav.Proppatch) ([]webdav.Propstat, error) {
	ignored, refused := webdav.Propstat{Status: http.StatusOK}, webdav.Propstat{Status: http.StatusForbidden}
	for _, patch := range patches {
		for _, p := range patch.Props {
			if patch.Remove || p.XMLName.Space == windowsNamespace {
				ignored.Props = append(ignored.Props, p)
			} else {
				refused.Props = append(refused.Props, p)
			}
		}
	}
	switch {
	case refused.Props == nil:
		return []webdav.Propstat{ignored}, nil
	case ignored.Props == nil:
		return []webdav.Propstat{refused}, nil
	}
	ignored.Status = http.StatusFailedDependency
	return []webdav.Propstat{refused, ignored}, nil
}
