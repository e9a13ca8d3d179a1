package gitbridge

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// folder is a tree object, read when it is needed.
type folder struct {
	id      ID // as stored; zero: there is none yet
	changed bool
	read    bool
	entries []*node // as Git orders them
}

// node is an entry of a folder.
type node struct {
	name   string
	id     ID      // of a file
	folder *folder // nil for a file
}

// order gives the text by which Git orders the entries of a tree.
func (n *node) order() string {
	if n.folder != nil {
		return n.name + "/"
	}
	return n.name
}

// load reads the entries of a folder.
func (g *Projection) load(f *folder) error {
	if f.read {
		return nil
	}
	f.read = true
	if f.id.IsZero() {
		return nil
	}
	_, data, err := g.objects.content(f.id)
	if err != nil {
		return err
	}
	for len(data) > 0 {
		head, rest, ok := bytes.Cut(data, []byte{0})
		mode, name, ok2 := strings.Cut(string(head), " ")
		if !ok || !ok2 || len(rest) < len(ID{}) {
			return fmt.Errorf("git tree %s is damaged", f.id)
		}
		n := &node{name: name, id: ID(rest)}
		if mode == modeFolder {
			n.folder = &folder{id: n.id}
		}
		f.entries = append(f.entries, n)
		data = rest[len(ID{}):]
	}
	return nil
}

const (
	modeFile   = "100644"
	modeFolder = "40000"
)

func (f *folder) find(order string) (int, bool) {
	return slices.BinarySearchFunc(f.entries, order, func(n *node, order string) int { return strings.Compare(n.order(), order) })
}

// folder gives a folder below f. It makes the folder if there is none.
func (g *Projection) folder(f *folder, name string) (*folder, error) {
	if err := g.load(f); err != nil {
		return nil, err
	}
	i, ok := f.find(name + "/")
	if !ok {
		f.entries = slices.Insert(f.entries, i, &node{name: name, folder: &folder{read: true}})
	}
	f.changed = true
	return f.entries[i].folder, nil
}

// remove removes a file ("name") or a folder ("name/").
func (g *Projection) remove(f *folder, order string) error {
	if err := g.load(f); err != nil {
		return err
	}
	if i, ok := f.find(order); ok {
		f.entries = slices.Delete(f.entries, i, i+1)
		f.changed = true
	}
	return nil
}

// file writes a file.
func (g *Projection) file(f *folder, name string, content []byte) error {
	if err := g.load(f); err != nil {
		return err
	}
	i, ok := f.find(name)
	var old ID
	if ok {
		old = f.entries[i].id
	}
	id, err := g.put(kindBlob, content, old)
	if err != nil || id == old {
		return err
	}
	if !ok {
		f.entries = slices.Insert(f.entries, i, &node{name: name})
	}
	f.entries[i].id, f.changed = id, true
	return nil
}

// write writes the changed folders. A folder without entries disappears: Git has no empty folders.
func (g *Projection) write(f *folder) (ID, error) {
	if !f.changed {
		return f.id, nil
	}
	var data bytes.Buffer
	kept := f.entries[:0]
	for _, n := range f.entries {
		mode := modeFile
		if n.folder != nil {
			var err error
			if n.id, err = g.write(n.folder); err != nil {
				return ID{}, err
			}
			if n.folder.read && len(n.folder.entries) == 0 {
				continue
			}
			mode = modeFolder
		}
		kept = append(kept, n)
		data.WriteString(mode + " " + n.name + "\x00")
		data.Write(n.id[:])
	}
	f.entries = kept
	id, err := g.put(kindTree, data.Bytes(), f.id)
	f.id, f.changed = id, false
	return id, err
}

// put stores an object of the commit that is being made.
func (g *Projection) put(k kind, content []byte, old ID) (ID, error) {
	id, alone, err := g.objects.put(k, content, old)
	if err == nil && id != old {
		g.parts = append(g.parts, part{id, alone})
	}
	return id, err
}
