package compiler

import (
	"math/rand"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestCheckTellsOneMistakeOnce leaves a word out of real contracts. Most times that is
// one error, and nothing is told that only follows from it.
func TestCheckTellsOneMistakeOnce(t *testing.T) {
	tier.Slow(t)
	files, err := filepath.Glob("../../../internal/tool/templates/*.sql")
	if err != nil {
		t.Fatal(err)
	}
	var sources []string
	for _, f := range files {
		text, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(f, "_test.sql") {
			sources = append(sources, string(text))
		}
	}
	random := rand.New(rand.NewSource(1))
	mistakes, more := 0, 0
	for range 300 {
		s := sources[random.Intn(len(sources))]
		words := aergosql.Split(s)
		w := words[random.Intn(len(words))]
		wrong := s[:w.Start] + s[w.End:]
		if _, err := Compile("shop", wrong); err == nil {
			continue
		}
		mistakes++
		_, err := Check("shop", wrong)
		if err == nil {
			t.Fatalf("Check finds nothing wrong without %q:\n%s", s[w.Start:w.End], wrong)
		}
		if strings.Count(err.Error(), "\nshop:") > 1 {
			more++
			t.Logf("without %q: %v", s[w.Start:w.End], err)
		}
	}
	if mistakes < 100 || more > mistakes/10 {
		t.Errorf("%d of %d mistakes are told as several", more, mistakes)
	}
}
