package files

import (
	"io"
	"sync"

	chunkers "github.com/PlakarKorp/go-cdc-chunkers"
	_ "github.com/PlakarKorp/go-cdc-chunkers/chunkers/fastcdc" // registers the algorithm
)

// cutters is a pool of chunkers, so that the next file reuses their 8 MB of memory.
var cutters = sync.Pool{New: func() any {
	// The version in the name fixes the chunk boundaries. A test checks them.
	c, err := chunkers.NewChunker("fastcdc-v1.0.0", nil, &chunkers.ChunkerOpts{MinSize: minChunk, NormalSize: usualChunk, MaxSize: MaxChunk})
	if err != nil {
		panic(err) // the sizes are constants
	}
	return c
}}

// cut calls fn with each chunk of a file, and with an empty one if the file is empty. data is valid only
// inside fn.
func cut(from io.Reader, fn func(data []byte) error) error {
	c := cutters.Get().(*chunkers.Chunker)
	defer cutters.Put(c)
	c.Reset(from)
	defer c.Reset(nil)
	for n := 0; ; n++ {
		data, err := c.Next()
		if err != nil && err != io.EOF {
			return err
		}
		if len(data) > 0 || n == 0 {
			if err := fn(data); err != nil {
				return err
			}
		}
		if err == io.EOF {
			return nil
		}
	}
}
