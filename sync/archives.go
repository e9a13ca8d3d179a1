package sync

import (
	"io"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// archivesWord begins a message of kindRequest that names the sender's archives. Version 1.0 refuses new kinds and fields, but skips
// a request that it cannot parse.
const archivesWord = "aergo-archives 1\n"

// writeArchives names the newest archives.
func writeArchives(to io.Writer, list []branch.Archive) error {
	if len(list) == 0 {
		return nil
	}
	data, err := wire.Marshal(list[max(0, len(list)-branch.MaxArchives):])
	if err != nil {
		return err
	}
	return write(to, kindRequest, []byte(archivesWord), data)
}

func (r *Reader) readArchives(data []byte) error {
	var list []branch.Archive
	if err := decode(data, &list); err != nil {
		return err
	}
	if r.Archives != nil || len(list) == 0 || len(list) > branch.MaxArchives || slices.ContainsFunc(list, func(a branch.Archive) bool { return a.Check() != nil }) {
		return lie("it sent an invalid list of archives, or a second one")
	}
	r.Archives = list
	return nil
}
