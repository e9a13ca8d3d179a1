// Package released supports the tests that play the stories of earlier releases against today's code.
//
// A story is a script of the command, a guide or a Go example. It states the results that its release gave, so no
// released program has to run. [All] returns the releases, and [Release.Unpack] their stories. [DataScript] and
// [Output.Same] leave out the text for people, which is not promised. [Release.Judge] compares the differences that
// remain with the accepted ones. See docs/reference/compatibility.md.
package released

import (
	"archive/zip"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// First is the only release whose right results a later release has changed.
const First = "1.0"

// A Release is a folder of testdata/releases, with the entries that the two lists beside it have for it.
type Release struct {
	Name string

	archive    string
	accepted   map[string][]string // the places that may differ, by story
	rewordings []rewording
}

// A rewording replaces text for people on which a story depends.
type rewording struct{ story, before, after string }

// All reads the releases from the folder testdata of the module.
func All(testdata string) (map[string]*Release, error) {
	folders, err := os.ReadDir(filepath.Join(testdata, "releases"))
	if err != nil {
		return nil, err
	}
	releases := map[string]*Release{}
	for _, folder := range folders {
		name := folder.Name()
		archive := filepath.Join(testdata, "releases", name, "stories.zip")
		releases[name] = &Release{Name: name, archive: archive, accepted: map[string][]string{}}
	}

	if err := readList(filepath.Join(testdata, "differences.txt"), releases, (*Release).accept); err != nil {
		return nil, err
	}
	if err := readList(filepath.Join(testdata, "rewordings.txt"), releases, (*Release).reword); err != nil {
		return nil, err
	}
	return releases, nil
}

// readList calls add for each line "RELEASE STORY ENTRY" of a file.
func readList(file string, releases map[string]*Release, add func(r *Release, story, entry string) error) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	for i, line := range strings.Split(string(text), "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		words := strings.SplitN(line, " ", 3)
		if len(words) < 3 || releases[words[0]] == nil {
			return fmt.Errorf("%s:%d: an entry begins with a recorded release and a story", file, i+1)
		}
		if err := add(releases[words[0]], words[1], words[2]); err != nil {
			return fmt.Errorf("%s:%d: %w", file, i+1, err)
		}
	}
	return nil
}

func (r *Release) reword(story, entry string) error {
	change := rewording{story: story}
	if _, err := fmt.Sscanf(entry+"\n", "%q %q\n", &change.before, &change.after); err != nil {
		return fmt.Errorf("a rewording has two quoted texts: %w", err)
	}
	r.rewordings = append(r.rewordings, change)
	return nil
}

// Env returns the variables with which the programs of the release are promised to work.
func (r *Release) Env() []string {
	if r.Name == First {
		return []string{"AERGO_COMPAT=" + First}
	}
	return nil
}

// Scripts is the folder of the scripts in a release.
const Scripts = "internal/cli/testdata/script"

// Path returns where an unpacked story is. The name of a story is its path, except that "script/NAME" names a script.
func Path(dir, story string) string {
	if name, isScript := strings.CutPrefix(story, "script/"); isScript {
		return filepath.Join(dir, Scripts, name+".txtar")
	}
	return filepath.Join(dir, story)
}

// Unpack writes the reworded stories and the files that they use to dir. It fails if a list names something that
// the release lacks.
func (r *Release) Unpack(dir string) error {
	archive, err := zip.OpenReader(r.archive)
	if err != nil {
		return err
	}
	defer archive.Close()
	if err := os.CopyFS(dir, archive); err != nil {
		return err
	}

	for story := range r.accepted {
		if _, err := os.Stat(Path(dir, story)); err != nil {
			return fmt.Errorf("differences.txt names a story that release %s lacks: %w", r.Name, err)
		}
	}
	for _, change := range r.rewordings {
		if err := change.apply(dir); err != nil {
			return fmt.Errorf("rewordings.txt, release %s: %w", r.Name, err)
		}
	}
	return nil
}

func (w rewording) apply(dir string) error {
	file := Path(dir, w.story)
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if !strings.Contains(string(text), w.before) {
		return fmt.Errorf("%s does not contain %q", w.story, w.before)
	}
	return os.WriteFile(file, []byte(strings.ReplaceAll(string(text), w.before, w.after)), 0o644)
}
