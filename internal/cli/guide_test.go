package cli

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestDocs plays each page that has a console block, as a person would. UPDATE=1 writes the present output into the page.
//
// In a ```console block, a shell runs each line that begins with a prompt, and the lines below it must be its output. A command
// may fail only where the page shows an error or a conflict. A block whose info string names a file, as in ```sql shop.sql, is that file; it
// is written to the folder of the last prompt.
//
//	$ aergo status        the reader, who starts in a copy of the example that the page links to
//	ben$ aergo key new    another person, with a separate home folder (../ben beside the others) and separate keys
//	$ aergo serve &       a job: it runs on once it has printed the lines below. Its standard error is not shown.
//	$ kill %1             ends that person's first job, and waits for it. The other jobs end with the story.
//
// Ids, accounts, secrets and ports differ in each run. Once an output has shown such a value, later commands and files may use it as
// the page spells it, like a person who copies it. Comments, which readers do not see, direct the test:
//
//	<!-- new story -->       what follows starts from nothing, as a test of its own
//	<!-- needs: judges -->   only make judges plays this story; "needs: evm" is for make evm
//	<!-- eventually -->      each command of the next block is repeated until it has its output
//	<!-- setup: COMMAND -->  runs a command that the page describes in prose; it may begin with a prompt
func TestDocs(t *testing.T) {
	tier.Needs(t)
	t.Parallel()
	for _, name := range guidesIn(t, "../..") {
		path := filepath.Join("../..", name)
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(strings.TrimPrefix(name, "docs/how-to/"), func(t *testing.T) { playPage(t, path, string(text)) })
	}
}

// guidesIn returns the pages of a source tree that have commands, relative to its root.
func guidesIn(t *testing.T, root string) (pages []string) {
	tree := os.DirFS(root)
	visit := func(name string, d fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(name) != ".md" || d.Name() == "testing.md" { // package contracttest plays that one
			return err
		}
		text, err := fs.ReadFile(tree, name)
		if hasCommands(string(text)) {
			pages = append(pages, name)
		}
		return err
	}
	for _, top := range []string{"README.md", "docs", "examples"} {
		if err := fs.WalkDir(tree, top, visit); err != nil {
			t.Fatal(err)
		}
	}
	if len(pages) < 20 {
		t.Errorf("only %d pages have commands", len(pages))
	}
	return pages
}

func hasCommands(text string) bool { return strings.Contains(text, "\n```console\n") }

const newStory = "<!-- new story -->\n"

var (
	exampleFolder = lazyregexp.New(`examples/(bank|books|supply|registry|dumps|functions)|clients/`)
	prompt        = lazyregexp.New(`^([a-z][a-z0-9-]*)?\$ `)
	setupComment  = lazyregexp.New(`^<!-- setup: (.*) -->`)
)

func playPage(t *testing.T, path, text string) {
	t.Parallel()
	stories := strings.Split(text, newStory)
	t.Cleanup(func() {
		if os.Getenv("UPDATE") != "" {
			if err := os.WriteFile(path, []byte(strings.Join(stories, newStory)), 0o644); err != nil {
				t.Error(err)
			}
		}
	})
	for i, story := range stories {
		if !hasCommands(story) {
			continue
		}
		t.Run(strconv.Itoa(i+1), func(t *testing.T) {
			if strings.Contains(story, "<!-- needs: judges -->") && os.Getenv("AERGO_REQUIRE_ALL_JUDGES") == "" {
				t.Skip("it needs other programs: make judges")
			}
			if strings.Contains(story, "<!-- needs: evm -->") && os.Getenv("AERGO_SOLIDITY") == "" {
				t.Skip("it needs the EVM module and solc: make evm")
			}
			t.Parallel()
			s := newStage(t, filepath.Join("../..", exampleOf(path, story)))
			stories[i] = playStory(s, story, s.compareWithPage)
		})
	}
}

// exampleOf returns the folder in a copy of which a story starts.
func exampleOf(path, story string) string {
	if named := exampleFolder().FindString(filepath.ToSlash(path) + " " + story); named != "" {
		return named
	}
	return "examples/bank"
}

// A guideStep is a command of a console block.
type guideStep struct {
	line       int    // in the story, from 1
	command    string // with its prompt
	want       string // the output that the page shows
	eventually bool
}

// playStory gives each command of a part of a page to play. It returns that part with the outputs that play returns.
func playStory(s *stage, story string, play func(guideStep) string) string {
	var result strings.Builder
	lines, eventually := strings.SplitAfter(story, "\n"), false
	for i := 0; i < len(lines); i++ {
		result.WriteString(lines[i])
		if m := setupComment().FindStringSubmatch(lines[i]); m != nil {
			s.setUp(m[1])
		}
		eventually = eventually || strings.HasPrefix(lines[i], "<!-- eventually -->")
		info, fence := strings.CutPrefix(strings.TrimSpace(lines[i]), "```")
		if !fence {
			continue
		}
		first := i + 1
		for i++; i < len(lines) && strings.TrimSpace(lines[i]) != "```"; i++ {
		}
		block := lines[first:i]
		if _, name, ok := strings.Cut(info, " "); ok {
			s.writeFile(name, strings.Join(block, ""))
		}
		if info == "console" {
			block, eventually = playBlock(s, block, guideStep{line: first + 1, eventually: eventually}, play), false
		}
		result.WriteString(strings.Join(block, "") + strings.Join(lines[i:min(i+1, len(lines))], ""))
	}
	return result.String()
}

// playBlock plays the lines of a console block, which begins at step.line, and returns them with the present output.
func playBlock(s *stage, block []string, step guideStep, play func(guideStep) string) (now []string) {
	for len(block) > 0 {
		if !prompt().MatchString(block[0]) {
			s.Fatalf("a console block must begin with a prompt: %s", block[0])
		}
		end := 1
		for end < len(block) && !prompt().MatchString(block[end]) {
			end++
		}
		step.command, step.want = block[0], strings.Join(block[1:end], "")
		got := play(step)
		step.line += end
		if got != "" && !strings.HasSuffix(got, "\n") {
			got += "\n"
		}
		now, block = append(now, block[0], got), block[end:]
	}
	return now
}

// compareWithPage plays a step, which must print what the page shows. It returns the output for an update.
func (s *stage) compareWithPage(step guideStep) string {
	isShown := func(got string) bool { return steady(got) == steady(step.want) }
	got, err := s.play(step, isShown)
	if err != nil {
		s.Fatalf("%s%v\n%s", step.command, err, got)
	}
	s.learn(got, step.want)
	if isShown(got) {
		return step.want
	}

	got = s.asShown(got)
	if os.Getenv("UPDATE") == "" {
		s.Errorf("%s%s\nbut the page says\n%s", step.command, got, step.want)
	}
	return got
}

// changing has the parts of an output that differ from run to run.
var changing = []struct {
	pattern func() *regexp.Regexp
	instead string
}{
	{lazyregexp.New(`ag1[a-z0-9]{7,}…?`), "ag1…"},
	{lazyregexp.New(`\b[0-9a-f]{64}\b`), "id"},
	{lazyregexp.New(`\b[0-9a-f]{40}\b`), "commit"},
	{lazyregexp.New(`blob/[0-9a-f]+…`), "blob/commit…"},
	{lazyregexp.New(`\b[0-9a-f]{7}\b`), "short"},
	{lazyregexp.New(`directory block #\d+`), "directory block"},                 // servers add their keys in any order
	{lazyregexp.New(`[A-Z][a-z]{2} [A-Z][a-z]{2} \d+ [\d:]{8} 20\d\d`), "date"}, // of Git
	{lazyregexp.New(`20\d\d-\d\d-\d\d( \d\d:\d\d(:\d\d UTC)?|T[\d:.]+Z)`), "date"},
	{lazyregexp.New(`\bgas +\d+(  fee [\d.]+)?`), "gas"},
	{lazyregexp.New(` *\b\d+\.\d( |$)`), " units "},
	{lazyregexp.New(`\d+ (bytes|KB|MB)`), "bytes"},
	{lazyregexp.New(`\b1[78]\d{11}\b`), "time"}, // milliseconds
	{lazyregexp.New(`AAAAC3[A-Za-z0-9+/]+`), "public key"},
	{lazyregexp.New(`\b[0-9a-f]{8}\b`), "key"},
	{lazyregexp.New(`localhost:\d+`), "localhost:port"},
	{lazyregexp.New(`\b[A-Z2-7]{26}\b`), "secret"},
	{lazyregexp.New(`\bwh_[0-9a-z]+`), "endpoint"},
	{lazyregexp.New(`\bwhpk_[A-Za-z0-9+/]+`), "public key"},
	{lazyregexp.New(`sha256//[A-Za-z0-9+/]+=`), "pin"},
}

func steady(s string) string {
	for _, c := range changing {
		s = c.pattern().ReplaceAllString(s, c.instead)
	}
	return strings.TrimRight(s, "\n ")
}
