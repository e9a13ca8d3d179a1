package ledger

import "github.com/aergo-git/aergo-git/objectstore"

// If the directory sets a number of copies, a replica may leave the contents of files to the peers that keep them.

// leftKey is an index key of a replica that has left files to their keepers, and has not got all of them back.
var leftKey = []byte("left-files")

// NoteLeftFiles records whether a replica may lack files that it has left to their keepers.
func NoteLeftFiles(batch objectstore.Batch, hasLeft bool) error {
	if hasLeft {
		return batch.SetIndex(leftKey, []byte{1})
	}
	return batch.SetIndex(leftKey, nil)
}

// SpreadsFiles reports whether a ledger's files are spread, or this replica still lacks some because they were.
func SpreadsFiles(l *Ledger) (bool, error) {
	state, err := l.DD().Head()
	if err != nil {
		return false, err
	}
	copies, err := state.Copies()
	if err != nil || copies > 0 {
		return copies > 0, err
	}
	return objectstore.Exists(l.Store().Index(leftKey))
}

// LiveFiles returns the files that a block names, in any version and any column, unless they are erased.
func LiveFiles(l *Ledger) (live []objectstore.Hash, err error) {
	names, err := l.Files()
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		isErased, err := l.ErasedFile(name)
		if err != nil {
			return nil, err
		}
		if !isErased {
			live = append(live, name)
		}
	}
	return live, nil
}

// FilesElsewhere returns the files whose contents a replica lacks, if SpreadsFiles. Unlike Ledger.WantedFiles, it includes those that a
// peer has left to their keepers. lacks returns the missing parts of a file.
func FilesElsewhere(l *Ledger, lacks func(file objectstore.Hash) ([]objectstore.Hash, error)) (elsewhere []objectstore.Hash, err error) {
	isSpread, err := SpreadsFiles(l)
	if err != nil || !isSpread {
		return nil, err
	}
	names, err := LiveFiles(l)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		missing, err := lacks(name)
		if err != nil {
			return nil, err
		}
		if len(missing) > 0 {
			elsewhere = append(elsewhere, name)
		}
	}
	return elsewhere, nil
}
