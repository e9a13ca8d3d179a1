package cli

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
)

// playedElsewhere are the guides that TestDocs does not play, and what does.
var playedElsewhere = map[string]string{
	"embed.md":          "guide_test.go",
	"embed-sync.md":     "guide_test.go",
	"embed-restore.md":  "guide_test.go",
	"embed-contract.md": "guide_test.go",
	"embed-repo.md":     "examples/embed/guide_test.go",
	"embed-files.md":    "the examples of the packages tables and workcopy",
	"install.md":        "the test of a release",
}

var (
	// writtenCommand is a command in a sentence, an indented line or a block for a shell.
	writtenCommand = lazyregexp.New("(?m)(?:`|^ *)aergo(?:-git)? ([a-z][^`\n#|·;&(]*)")
	consoleBlock   = lazyregexp.New("(?ms)^```console\n.*?^```$")
)

// TestPagesNameWhatExists covers what TestDocs cannot play: each command in the prose of a page has its verb and its
// flags. It also holds that no guide goes unplayed.
func TestPagesNameWhatExists(t *testing.T) {
	names := map[string][]string{} // by verb, with those of its sub-verbs
	for _, c := range cmdline.DescribeCommands(commands(&command.Context{})) {
		verb := strings.Fields(c.Command)[0]
		names[verb] = append(names[verb], "--help")
		for _, f := range c.Flags {
			names[verb] = append(names[verb], f.Names...)
		}
	}
	var global []string
	for _, f := range flags.Global() {
		for _, name := range f.Names() {
			global = append(global, "--"+name)
		}
	}
	seen := 0
	err := filepath.WalkDir("../../docs", func(path string, d fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".md" {
			return err
		}
		folder := filepath.Base(filepath.Dir(path))
		if folder == "decisions" || d.Name() == "errors.md" { // these show the past, and wrong commands
			return nil
		}
		text, err := os.ReadFile(path)
		if (folder == "how-to" || folder == "tutorial") && !consoleBlock().Match(text) && playedElsewhere[d.Name()] == "" {
			t.Errorf("%s has no console block, so no test plays it", path)
		}
		for _, m := range writtenCommand().FindAllStringSubmatch(consoleBlock().ReplaceAllString(string(text), ""), -1) {
			seen++
			command, _, _ := strings.Cut(m[1], " -- ")
			words := strings.Fields(command)
			if strings.HasPrefix(m[0], "aergo") && names[words[0]] == nil { // a sentence that begins with the name
				continue
			}
			if names[words[0]] == nil {
				t.Errorf("%s: there is no verb %s", path, m[0])
			}
			known := slices.Clone(global)
			for _, word := range words {
				known = append(known, names[word]...) // request takes the flags of the verb after it
				if flag, _, _ := strings.Cut(word, "="); strings.HasPrefix(flag, "--") && !slices.Contains(known, strings.TrimRight(flag, ",.:]")) {
					t.Errorf("%s: %s has no flag %s", path, m[0], flag)
				}
			}
		}
		return err
	})
	if err != nil || seen < 300 {
		t.Fatalf("%d commands: %v", seen, err)
	}
}
