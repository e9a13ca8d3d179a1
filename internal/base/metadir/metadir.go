// Package metadir names the files that the command and the daemon keep in the folder .aergo of a repository.
package metadir

import "path/filepath"

// Name is the name of that folder.
const Name = ".aergo"

// Path returns the path of a file in the folder .aergo of dir, or of the folder itself if name is empty. dir may also be that folder.
func Path(dir, name string) string {
	if filepath.Base(dir) != Name {
		dir = filepath.Join(dir, Name)
	}
	return filepath.Join(dir, name)
}
