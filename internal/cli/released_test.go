package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/testing/released"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// quickReleased are the stories of each release that the ordinary tests play. They check many rows and much JSON.
var quickReleased = []string{
	"script/calls", "script/consistent", "script/csv", "script/directory_json", "script/exit_codes", "script/formats",
	"script/history", "script/import_csv", "script/json", "script/migration", "script/query", "script/sql",
	"script/sql_write", "script/values", "docs/reference/history.md", "examples/bank/README.md",
}

// neverPlayed are the stories that could make the program contact a host that the test does not own.
var neverPlayed = []string{"1.0 script/on-host", "1.0 docs/how-to/run-programs-after-events.md"}

// releasedTimeout ends a script that waits for a result that has changed.
const releasedTimeout = 5 * time.Minute

// A releasedStory is a script or a guide of a release.
type releasedStory struct {
	release *released.Release
	dir     string // in which the release is unpacked
	name    string
}

// TestReleasedStories plays the scripts and guides of each release with today's command. make released plays them all.
func TestReleasedStories(t *testing.T) {
	tier.Needs(t)
	t.Parallel()
	releases, err := released.All("../../testdata")
	if err != nil {
		t.Fatal(err)
	}
	for _, release := range releases {
		dir := t.TempDir()
		if err := release.Unpack(dir); err != nil {
			t.Fatal(err)
		}
		for _, name := range storyNames(t, dir) {
			if os.Getenv("AERGO_ALL_STORIES") != "" || slices.Contains(quickReleased, name) {
				t.Run(release.Name+"/"+name, releasedStory{release, dir, name}.play)
			}
		}
	}
}

func storyNames(t *testing.T, dir string) []string {
	files, err := os.ReadDir(filepath.Join(dir, released.Scripts))
	if err != nil {
		t.Fatal(err)
	}
	names := guidesIn(t, dir)
	for _, file := range files {
		names = append(names, "script/"+strings.TrimSuffix(file.Name(), ".txtar"))
	}
	return names
}

func (r releasedStory) play(t *testing.T) {
	if slices.Contains(neverPlayed, r.release.Name+" "+r.name) {
		t.Skip("it could contact another host")
	}
	t.Parallel()
	text, err := os.ReadFile(released.Path(r.dir, r.name))
	if err != nil {
		t.Fatal(err)
	}

	play := r.playScript
	if path.Ext(r.name) == ".md" {
		play = r.playGuide
	}
	found, skipped := play(t, string(text))
	if skipped && len(found) == 0 {
		t.Skip("NOT JUDGED: the story, or a part of it, needs another program or system")
	}
	if err := r.release.Judge(r.name, found); err != nil {
		t.Error(err)
	}
}

// deadAddress matches what the scripts use as the address of a server that is down.
var deadAddress = lazyregexp.New(`localhost:1\b`)

func (r releasedStory) playScript(t *testing.T, text string) ([]released.Difference, bool) {
	dead := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer dead.Close()
	text = deadAddress().ReplaceAllString(text, dead.Listener.Addr().String())

	shop := "internal/tool/templates/shop.sql"
	if r.release.Name == released.First {
		shop = "internal/cli/templates/shop.sql"
	}
	params := scripts()
	params.Deadline = time.Now().Add(releasedTimeout)
	params.Setup = func(e *testscript.Env) error {
		e.Vars = append(e.Vars, r.release.Env()...)
		if err := scripts().Setup(e); err != nil {
			return err
		}
		e.Setenv("AWS_ENDPOINT_URL", dead.URL)
		e.Setenv("SHOP", filepath.Join(r.dir, shop))
		e.Setenv("BANK", filepath.Join(r.dir, "examples/bank"))
		return nil
	}

	script := r.release.WithoutEndlessWaits(r.name, released.DataScript([]byte(text)))
	found, skipped, err := released.PlayScript(params, t.TempDir(), path.Base(r.name), script)
	if err != nil {
		t.Fatal(err)
	}
	return found, skipped
}

// needsTools matches the marks of the stories that install compilers or use fixed ports.
var needsTools = lazyregexp.New("<!-- needs: |`make judges` runs it|`make evm` plays this page")

func (r releasedStory) playGuide(t *testing.T, text string) (found []released.Difference, skipped bool) {
	linesBefore := 0
	for _, story := range strings.SplitAfter(text, newStory) {
		if needsTools().MatchString(story) {
			skipped = true
		} else if hasCommands(story) {
			t.Run(strconv.Itoa(linesBefore+1), func(t *testing.T) {
				defer func() { skipped = skipped || t.Skipped() }()
				s := newStage(t, filepath.Join(r.dir, exampleOf(r.name, story)), r.release.Env()...)
				playStory(s, story, func(step guideStep) string {
					step.line += linesBefore
					found = append(found, r.playStep(s, step)...)
					return step.want
				})
			})
		}
		linesBefore += strings.Count(story, "\n")
	}
	return found, skipped
}

// errorClass matches the digits of an error code that decide the exit status.
var errorClass = lazyregexp.New(`✗ AG\d\d`)

func (r releasedStory) playStep(s *stage, step guideStep) []released.Difference {
	output := released.OutputOf(step.command)
	hasResult := func(got string) bool {
		sameStatus := errorClass().FindString(got) == errorClass().FindString(step.want)
		return sameStatus && output.Same(got, step.want, steady)
	}

	got, err := s.play(step, hasResult)
	s.learn(got, step.want)
	if err == nil && hasResult(got) {
		return nil
	}
	detail := fmt.Sprintf("%s%s[the release]\n%s", step.command, got, step.want)
	if err != nil {
		detail += err.Error()
	}
	return []released.Difference{{Place: strconv.Itoa(step.line), Detail: detail}}
}
