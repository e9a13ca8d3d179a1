package serving

import (
	"cmp"
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
)

// applyServeFlags overrides the settings with the values of flags.
func applyServeFlags(a *command.Context, s *daemon.Settings) {
	for _, x := range s.List() {
		if a.Flags.IsSet(x.Name) {
			SetSetting(a, x, cmp.Or(strings.Join(a.Flags.StringSlice(x.Name), ","), a.Flags.String(x.Name)))
		}
	}
}

// SetSetting changes a setting. File names are made absolute, so that they work from any folder.
func SetSetting(a *command.Context, x daemon.Setting, value string) {
	if file := strings.HasPrefix(x.Name, "tls-") || x.Name == "gossip-key"; file && value != "" {
		if path, err := filepath.Abs(a.Path(value)); err == nil {
			value = path
		}
	}
	*x.Value = value
}
