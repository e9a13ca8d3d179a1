package workingcopy

import (
	"maps"
	"os"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// A command is killed after some steps of a write, and somebody may edit a file before the next command.
func TestTheNextCommandFinishesAWriteOrLeavesTheEdit(t *testing.T) {
	old := map[string]string{"a.csv": "old", "b.csv": "old", "gone.csv": "old"}
	new := map[string]string{"a.csv": "new", "b.csv": "new", "sub/c.csv": "new"}
	with := func(files map[string]string, path, text string) map[string]string {
		files = maps.Clone(files)
		files[path] = text
		return files
	}

	for name, story := range map[string]struct {
		renamed   int
		edited    string
		want      map[string]string
		isWritten bool
		stops     bool
	}{
		"nothing was renamed":         {want: new, isWritten: true},
		"one file was renamed":        {renamed: 1, want: new, isWritten: true},
		"only the removal is left":    {renamed: 3, want: new, isWritten: true},
		"a written file is edited":    {renamed: 1, edited: "a.csv", want: with(new, "a.csv", "edit"), isWritten: true},
		"an edit before all renames":  {edited: "b.csv", want: with(old, "b.csv", "edit")},
		"an edit between the renames": {renamed: 1, edited: "gone.csv", want: with(with(old, "a.csv", "new"), "gone.csv", "edit"), stops: true},
	} {
		t.Run(name, func(t *testing.T) {
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			root, err := os.OpenRoot(t.TempDir())
			must(err)
			defer root.Close()
			present, wanted := contents{}, contents{}
			for path, text := range old {
				present[path] = []byte(text)
				must(root.WriteFile(path, present[path], 0o600))
			}
			for path, text := range new {
				wanted[path] = []byte(text)
			}

			staged, err := stage(root, present, wanted)
			must(err)
			for _, f := range staged[:story.renamed] {
				must(root.Rename(f.nextPath(), f.Path))
			}
			if story.edited != "" {
				must(root.WriteFile(story.edited, []byte("edit"), 0o600))
			}
			isWritten, err := finish(root, staged)
			if isWritten != story.isWritten || fault.Is(err, fault.UncommittedChanges) != story.stops {
				t.Errorf("finish returns %v, %v", isWritten, err)
			}

			paths, err := TableFilesIn(root.FS())
			must(err)
			got := map[string]string{}
			for _, path := range paths {
				data, err := root.ReadFile(path)
				must(err)
				got[path] = string(data)
			}
			if !maps.Equal(got, story.want) {
				t.Errorf("the folder has %v, want %v", got, story.want)
			}
		})
	}
}
