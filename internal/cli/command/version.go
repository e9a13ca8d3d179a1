package command

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The linker sets these in a release: see packaging/release.sh.
var releaseVersion, releaseRevision = "(development)", ""

// VersionJSON describes this program.
type VersionJSON struct {
	Version  string `json:"version"`
	Revision string `json:"revision"`
	Go       string `json:"go"`
	Platform string `json:"platform"`
	Engine   uint64 `json:"engine"` // of a new ledger

	MaxEngine uint64 `json:"max_engine"`
}

// ThisVersion returns the version of this program, and what it was built with.
func ThisVersion() VersionJSON {
	v := VersionJSON{Version: releaseVersion, Revision: releaseRevision, Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH, Engine: sqlcontract.TeamEngine}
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

// Build identifies this build of the program, so that a daemon can detect a command of another version.
func Build() string {
	v := ThisVersion()
	return strings.TrimSpace(v.Version + " " + v.Revision)
}

// ProgramText names this program and its engine in a report.
func ProgramText() string { return fmt.Sprintf("%s, engine %d", Build(), ThisVersion().Engine) }
