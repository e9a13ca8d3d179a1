package files

import (
	"errors"
	"fmt"
	"io"
	"sort"
	"sync"

	"github.com/aergo-git/aergo-git/objectstore"
)

// File reads a stored file. Several goroutines may use it.
type File struct {
	Info
	s    *Store
	list List
	ends []int64 // where each chunk ends

	mu   sync.Mutex // guards the following fields
	last int        // chunk in data
	data []byte     // nil: none
}

// Open opens a file. It fails with objectstore.ErrNotFound if the file is not here. Later chunks may still be missing.
func (s *Store) Open(name objectstore.Hash) (*File, error) {
	kind, data, err := s.Get(name)
	if err != nil {
		return nil, err
	}
	f := &File{Info: Info{Name: name}, s: s}
	if kind == objectstore.KindChunk {
		f.Size, f.data = int64(len(data)), data
		f.list, f.ends = List{{uint32(len(data)), name}}, []int64{f.Size}
		return f, nil
	}
	if f.list, err = DecodeList(data); err != nil {
		return nil, err
	}
	for _, c := range f.list {
		f.Size += int64(c.Length)
		f.ends = append(f.ends, f.Size)
	}
	return f, nil
}

// List returns the chunks of the file.
func (f *File) List() List { return f.list }

// chunk returns the bytes of a chunk.
func (f *File) chunk(i int) ([]byte, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.data != nil && f.last == i {
		return f.data, nil
	}
	data, err := f.read(i)
	if err == nil {
		f.last, f.data = i, data
	}
	return data, err
}

func (f *File) read(i int) ([]byte, error) {
	f.s.used.add(f.Name, f.s.now())
	kind, data, err := f.s.Get(f.list[i].ID)
	if err == nil && (kind != objectstore.KindChunk || len(data) != int(f.list[i].Length)) {
		err = errors.New("the list of its chunks has a wrong length")
	}
	if err != nil {
		return nil, fmt.Errorf("chunk %d of file %s: %w", i, f.Name.Short(), err)
	}
	return data, nil
}

// ReadAt implements io.ReaderAt.
func (f *File) ReadAt(p []byte, at int64) (n int, err error) {
	if at < 0 {
		return 0, errors.New("negative offset")
	}
	for i := sort.Search(len(f.ends), func(i int) bool { return f.ends[i] > at }); n < len(p) && i < len(f.ends); i++ {
		data, err := f.chunk(i)
		if err != nil {
			return n, err
		}
		got := copy(p[n:], data[at-(f.ends[i]-int64(len(data))):])
		n, at = n+got, at+int64(got)
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// WriteTo implements io.WriterTo. It reads the next chunk while it writes one.
func (f *File) WriteTo(to io.Writer) (n int64, err error) {
	type result struct {
		data []byte
		err  error
	}
	next, stop := make(chan result, 1), make(chan struct{})
	defer close(stop)
	go func() {
		defer close(next)
		for i := range f.list {
			var r result
			if r.data, r.err = f.read(i); len(f.list) == 1 && f.data != nil {
				r = result{f.data, nil}
			}
			select {
			case next <- r:
			case <-stop:
				return
			}
			if r.err != nil {
				return
			}
		}
	}()
	for r := range next {
		if r.err != nil {
			return n, r.err
		}
		wrote, err := to.Write(r.data)
		n += int64(wrote)
		if err != nil {
			return n, err
		}
	}
	return n, nil
}

// Lacks returns the ids of the missing parts of a file: its name if nothing is stored, or else the missing chunks.
func (s *Store) Lacks(name objectstore.Hash) (missing []objectstore.Hash, err error) {
	p, err := s.find(name)
	if errors.Is(err, objectstore.ErrNotFound) {
		return []objectstore.Hash{name}, nil
	}
	if err != nil || p.kind == objectstore.KindChunk {
		return nil, err
	}
	parts, err := s.Parts(name)
	for _, id := range parts {
		if here, err := s.Has(id); err != nil {
			return nil, err
		} else if !here {
			missing = append(missing, id)
		}
	}
	return missing, err
}

// Parts returns the ids of all parts of a file: its name, and each of its chunks once. A short file is one chunk, which Parts
// does not read.
func (s *Store) Parts(name objectstore.Hash) ([]objectstore.Hash, error) {
	parts := []objectstore.Hash{name}
	p, err := s.find(name)
	if err != nil || p.kind == objectstore.KindChunk {
		return parts, err
	}
	_, data, err := s.Get(name)
	if err != nil {
		return nil, err
	}
	l, err := DecodeList(data)
	seen := map[objectstore.Hash]bool{}
	for _, c := range l {
		if !seen[c.ID] {
			seen[c.ID], parts = true, append(parts, c.ID)
		}
	}
	return parts, err
}
