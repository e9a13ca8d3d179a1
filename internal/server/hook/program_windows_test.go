package hook

import (
	"log/slog"
	"os"
	"strings"
	"testing"
)

// The pipes of Windows have no deadlines. A hook must not wait for a process that its program has left.
func TestLeftProcessOnWindows(t *testing.T) {
	h := Hook{Name: "a", Program: []string{"cmd", "/c", "start /b ping -n 30 127.0.0.1"}, Folder: os.TempDir(), Seconds: 60}
	r := Runner{Log: slog.New(slog.DiscardHandler)}
	r.begin()
	if _, _, err := r.run(t.Context(), h, Message{ID: "1", Text: []byte("{}")}); err == nil || !strings.Contains(err.Error(), "keeps its output open") {
		t.Errorf("got %v", err)
	}
}

// Windows makes the folder mail for the name "mail.", and List would find all hooks damaged.
func TestNameWithADotOnWindows(t *testing.T) {
	dir := t.TempDir()
	_, refused := Set(dir, Hook{Name: "mail.", On: Block, URL: "https://example.org"})
	if _, err := List(dir); refused == nil || err != nil {
		t.Errorf("Set: %v; List: %v", refused, err)
	}
}
