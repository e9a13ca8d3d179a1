package folderstamp

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// A validator saves the place of the folder Stamp.Votes with its votes. When the stamp shows a copy, that folder is deleted. The next one
// has another place, so the saved votes are no longer this folder's.
//
// Replacing the stamp is too slow for each vote. So a vote also renames an empty file, the tally. A backup that is restored over the
// existing files brings the old name back beside the new one, also if the stamp has not changed in between.

const tallyPrefix = "tally-"

// PlaceOfVote returns the place to save with a vote. Call Renew first.
func (s *Stamp) PlaceOfVote() (string, error) {
	if s.Votes == "" {
		return "", nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()

	here, err := s.ensurePlace()
	if err != nil {
		return "", votesError(err)
	}
	return string(here), votesError(s.renameTally())
}

// OwnsVotes reports whether votes that were saved with a place are the newest ones of this folder. Call Renew first.
func (s *Stamp) OwnsVotes(saved string) (bool, error) {
	if s.Votes == "" {
		return saved == "", nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()

	owns, err := s.hasHadPlace(place(saved))
	return owns, votesError(err)
}

func votesError(err error) error {
	if err == nil {
		return nil
	}
	return fault.MarkOS(fmt.Errorf("marking the folder of a validator: %w", err))
}

func (s *Stamp) hasHadPlace(saved place) (bool, error) {
	here, err := presentPlace(s.Votes)
	if isMissing(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}

	first, err := firstPlace(s.Votes)
	if isMissing(err) { // release 1.1 made the folder, and deletes it by the same stamp
		return saved.markNumber() == here.markNumber(), nil
	}
	if err != nil {
		return false, err
	}
	return saved == first, nil
}

// ensurePlace returns the place for new votes, and makes their folder if it is missing or incomplete.
func (s *Stamp) ensurePlace() (place, error) {
	here, err := presentPlace(s.Votes)
	if isMissing(err) {
		return s.makeVotesFolder()
	}
	if err != nil {
		return "", err
	}

	first, err := firstPlace(s.Votes)
	switch {
	case isMissing(err): // release 1.1 made the folder
		return here, nil
	case err == nil && first == "":
		return s.makeVotesFolder()
	}
	return first, err
}

func (s *Stamp) makeVotesFolder() (place, error) {
	if err := os.MkdirAll(s.Votes, 0o700); err != nil {
		return "", err
	}
	// The empty file comes first, because a crash must not leave what looks like a folder of release 1.1.
	record := filepath.Join(s.Votes, placeFile)
	if err := atomicfile.Replace(record, nil, 0o600); err != nil {
		return "", err
	}
	if err := os.WriteFile(filepath.Join(s.Votes, markFile), nil, 0o600); err != nil {
		return "", err
	}

	here, err := presentPlace(s.Votes)
	if err != nil {
		return "", err
	}
	if err := atomicfile.Replace(record, []byte(here), 0o600); err != nil {
		return "", err
	}
	return here, atomicfile.SyncFolder(filepath.Dir(s.Votes))
}

// narrowVotes disowns the saved votes unless they have the present place. It is for a folder without a record, such as one of release
// 1.0, where no stamp can tell why the place has changed.
func (s *Stamp) narrowVotes() error {
	here, err := presentPlace(s.Votes)
	if isMissing(err) {
		return nil
	}
	if err != nil {
		return err
	}
	return atomicfile.Replace(filepath.Join(s.Votes, placeFile), []byte(here), 0o600)
}

// disownVotes deletes the folder of the votes for good. The mark goes first, because without it no saved votes are this folder's.
func (s *Stamp) disownVotes() error {
	if _, err := os.Lstat(s.Votes); isMissing(err) {
		return nil
	}
	if err := os.RemoveAll(filepath.Join(s.Votes, markFile)); err != nil {
		return err
	}
	if err := os.RemoveAll(s.Votes); err != nil {
		return err
	}
	return atomicfile.SyncFolder(filepath.Dir(s.Votes))
}

// renameTally needs no sync, because a crash leaves one of the two names.
func (s *Stamp) renameTally() error {
	tallies, err := s.tallies()
	if err != nil {
		return err
	}
	next := filepath.Join(s.Votes, tallyPrefix+rand.Text())
	if len(tallies) == 0 {
		return os.WriteFile(next, nil, 0o600)
	}
	return os.Rename(tallies[0], next)
}

// tallies returns the paths of the tallies. There are several only if a backup was restored over the folder.
func (s *Stamp) tallies() ([]string, error) {
	entries, err := os.ReadDir(s.Votes)
	if err != nil && !isMissing(err) {
		return nil, err
	}
	var paths []string
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), tallyPrefix) {
			paths = append(paths, filepath.Join(s.Votes, entry.Name()))
		}
	}
	return paths, nil
}
