package cli

import (
	"cmp"
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/internal/server/daemon"
)

// applyServeFlags overrides the settings with the values of flags.
func (a *app) applyServeFlags(s *daemon.Settings) {
	for _, x := range s.List() {
		if a.cmd.IsSet(x.Name) {
			a.setSetting(x, cmp.Or(strings.Join(a.cmd.StringSlice(x.Name), ","), a.cmd.String(x.Name)))
		}
	}
}

// setSetting changes a setting. File names are made absolute, so that they work from any folder.
func (a *app) setSetting(x daemon.Setting, value string) {
	if file := strings.HasPrefix(x.Name, "tls-") || x.Name == "gossip-key"; file && value != "" {
		if path, err := filepath.Abs(a.path(value)); err == nil {
			value = path
		}
	}
	*x.Value = value
}
