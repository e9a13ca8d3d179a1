package forward

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/control"
)

func notNamed(path string) error {
	return fault.New(fault.PermissionDenied, "", "aergo serve asked for %s, which is not a file named on this command line, so this command refused the request", path)
}

// needs returns the access that a request needs.
func needs(m control.Message) Access {
	const onlyNew = os.O_CREATE | os.O_EXCL
	switch flag := int(m.N); {
	case m.Do == "readdir", m.Do == "open" && flag == os.O_RDONLY:
		return Read
	case m.Do == "mkdir", m.Do == "move", m.Do == "open" && flag&onlyNew == onlyNew:
		return Create
	case m.Do == "remove", m.Do == "open":
		return toWrite(m.Name)
	}
	return 0
}

func (n *clientSession) may(path string, need Access) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	granted := n.grants.of(path)
	return granted != 0 && granted&need == need
}

// offerListed lets the daemon read a file that the batch names.
func (n *clientSession) offerListed(name string) error {
	if err := n.InSight(name); err != nil || n.may(n.grants.path(name), Read) {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.grants.batch == nil {
		return notNamed(name)
	}
	if named, err := n.grants.batch.namesFile(name); !named {
		return cmp.Or(err, notNamed(name))
	}
	n.grants.allow(name, Read)
	return nil
}

// serveFile answers a request that names a path.
func (n *clientSession) serveFile(m control.Message) (answer control.Message, err error) {
	need := needs(m)
	if !n.may(m.Name, need) {
		return answer, notNamed(m.Name)
	}
	switch m.Do {
	case "stat":
		return infoJSON(os.Stat(m.Name))
	case "lstat":
		return infoJSON(os.Lstat(m.Name))
	case "target":
		answer.Name = linkTarget(m.Name)
	case "same":
		if other := string(m.Data); other == m.Name || n.may(other, 0) && (Disk{}).Same(m.Name, other) {
			answer.N = 1
		}
	case "readdir":
		entries, err := os.ReadDir(m.Name)
		list := []*fileInfo{}
		for _, e := range entries {
			if info, err := e.Info(); err == nil { // else it was removed just now
				list = append(list, infoOf(info))
			}
		}
		return inJSON(list, err)
	case "remove":
		if err = os.Remove(m.Name); errors.Is(err, fs.ErrNotExist) {
			return answer, nil
		}
	case "open":
		answer.N, err = n.open(m)
	case "move":
		from := string(m.Data)
		if !n.may(from, Everything) {
			return answer, notNamed(from)
		}
		err = atomicfile.Move(from, m.Name)
	case "mkdir":
		err = os.Mkdir(m.Name, fs.FileMode(m.M))
	default:
		err = fmt.Errorf("aergo serve asked for %q, which this version does not know", m.Do)
	}
	if err == nil && need == Create {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.grants.created(m.Name)
	}
	return answer, err
}

// open opens a file, and returns its number.
func (n *clientSession) open(m control.Message) (int64, error) {
	f, err := Disk{}.OpenFile(m.Name, int(m.N), fs.FileMode(m.M))
	if err != nil {
		return 0, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.last++
	n.files[n.last] = f
	if l := slicesx.Find(n.grants.listings(), func(l *listing) bool { return l.path == m.Name && l.isPipe() }); l != nil {
		n.pipes[n.last] = l
	}
	return n.last, nil
}

func infoJSON(info fs.FileInfo, err error) (control.Message, error) {
	if err != nil {
		return control.Message{}, err
	}
	return inJSON(infoOf(info), nil)
}

// stream reads or writes an open file.
func (n *clientSession) stream(m control.Message) (control.Message, error) {
	var f any
	switch m.N {
	case 0:
		f = n.Stdin
	case 1:
		f = n.Stdout
	case 2:
		f = n.Stderr
	default:
		n.mu.Lock()
		f = n.files[m.N]
		n.mu.Unlock()
	}
	switch m.Do {
	case "read":
		if r, ok := f.(io.Reader); ok {
			p := make([]byte, min(m.M, chunkSize))
			got, err := r.Read(p)
			n.mu.Lock()
			defer n.mu.Unlock()
			if l := n.pipes[m.N]; l != nil {
				l.keep(p[:got])
			}
			if got > 0 && errors.Is(err, io.EOF) {
				err = nil // the next read returns the error again
			}
			return control.Message{Data: p[:got]}, err
		}
	case "write":
		if w, ok := f.(io.Writer); ok {
			wrote, err := w.Write(m.Data)
			return control.Message{N: int64(wrote)}, err
		}
	}
	open, ok := f.(File)
	if !ok || m.N <= 2 {
		return control.Message{}, fs.ErrInvalid
	}
	switch m.Do {
	case "seek":
		at, err := open.Seek(m.M, int(m.Data[0]))
		return control.Message{N: at}, err
	case "sync":
		return control.Message{}, open.Sync()
	case "fstat":
		return infoJSON(open.Stat())
	}
	n.mu.Lock()
	delete(n.files, m.N)
	n.mu.Unlock()
	return control.Message{}, open.Close()
}
