package gitbridge

import (
	"errors"
	"strconv"
	"strings"
)

// filter says which objects a partial clone omits.
type filter struct {
	active   bool
	trees    bool   // all trees
	blobSize uint64 // blobs of at least so many bytes
}

func parseFilter(text string) (filter, error) {
	if text == "blob:none" || text == "tree:0" {
		return filter{active: true, trees: text == "tree:0"}, nil
	}
	digits, ok := strings.CutPrefix(text, "blob:limit=") // Git expands units such as 1m
	size, err := strconv.ParseUint(digits, 10, 64)
	if !ok || err != nil {
		return filter{}, errors.New("this server supports only the filters blob:none, blob:limit=BYTES and tree:0")
	}
	return filter{active: true, blobSize: size}, nil
}

// omits returns the kind of an object, and whether the filter omits it.
func (f filter) omits(o *objects, id ID) (kind, bool, error) {
	e, err := o.entry(id)
	if err != nil || e.kind != kindBlob {
		return e.kind, f.trees && e.kind == kindTree, err
	}
	if f.blobSize == 0 {
		return kindBlob, true, nil
	}
	_, content, err := o.content(id)
	return kindBlob, uint64(len(content)) >= f.blobSize, err
}
