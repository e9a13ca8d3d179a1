package cli

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The linker sets these in a release: see packaging/release.sh.
var releaseVersion, releaseRevision = "(development)", ""

type versionJSON struct {
	Version  string `json:"version"`
	Revision string `json:"revision"`
	Go       string `json:"go"`
	Platform string `json:"platform"`
	Engine   uint64 `json:"engine"` // of a new ledger

	MaxEngine uint64 `json:"max_engine"`
}

func versionCommand(a *app) *cmdline.Command {
	return &cmdline.Command{
		Name: "version", Usage: "print the version", Category: "care",
		Action: func(c *ucli.Context) error {
			return a.version()
		},
		RunsLocally: cmdline.Always,
	}
}

func thisVersion() versionJSON {
	v := versionJSON{Version: releaseVersion, Revision: releaseRevision, Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH, Engine: sqlcontract.LatestEngine}
	v.MaxEngine = sqlcontract.MaxEngine
	if info, ok := debug.ReadBuildInfo(); ok {
		if info.Main.Version != "" && info.Main.Version != "(devel)" {
			v.Version = info.Main.Version
		}
		for _, s := range info.Settings {
			if s.Key == "vcs.revision" && len(s.Value) >= 7 {
				v.Revision = s.Value[:7]
			}
		}
	}
	return v
}

// build identifies this build of the program, so that a daemon can detect a command of another version.
func build() string {
	v := thisVersion()
	return strings.TrimSpace(v.Version + " " + v.Revision)
}

func (a *app) version() error {
	v := thisVersion()
	a.Say("aergo-git %s  engine %d  %s  %s", v.Version, v.MaxEngine, v.Go, v.Platform)
	if err := sqlcontract.CheckSQLite(); err != nil {
		a.Note("! AG0940 %s, and makes no blocks of engine 1", err)
	}
	return a.document(v)
}

// programText names this program and its engine in a report.
func programText() string { return fmt.Sprintf("%s, engine %d", build(), thisVersion().Engine) }
