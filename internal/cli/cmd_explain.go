package cli

import (
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
)

type explainJSON struct {
	Code    string `json:"code"`
	Means   string `json:"means"`
	Do      string `json:"do"`
	Exit    int    `json:"exit"`
	Example string `json:"example,omitempty"`
}

// explanationText has a paragraph for each code. The first line is the code, the second its
// meaning, the third the next step. Examples can follow: usually a command that causes the error,
// and one that helps. The error itself has the details.
//
//go:embed explain.txt
var explanationText string

// explanations gives the explanation of each code. A test requires one for each code in the source.
func explanations() map[string]explainJSON {
	all := map[string]explainJSON{}
	for paragraph := range strings.SplitSeq(strings.TrimSpace(explanationText), "\n\n") {
		lines := append(strings.SplitN(paragraph, "\n", 4), "")
		all[lines[0]] = explainJSON{lines[0], lines[1], lines[2], fault.ExitStatus(&fault.Error{ID: lines[0]}), lines[3]}
	}
	return all
}

func explainCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "explain", Usage: "explain an error code", ArgsUsage: "[CODE]", Category: "care",
		Action:    a.Action(runExplain),
		Completes: cmdline.ErrorCode, RunsLocally: cmdline.Always,
		Description: `Without a code, aergo explain lists all error codes.`,
	}
}

func runExplain(a *command.Context, c *ucli.Context) error {
	codes := explanations()
	if c.NArg() == 0 {
		var list []explainJSON
		var lines [][]string
		for _, code := range slices.Sorted(maps.Keys(codes)) {
			list = append(list, codes[code])
			lines = append(lines, []string{code, codes[code].Means})
		}
		a.Columns(lines)
		return a.Document(list)
	}
	code := fullCode(c.Args().First())
	e, ok := codes[code]
	if !ok {
		return fault.New(fault.NoSuchCode, suggest.JoinHints(suggest.DidYouMean(code, slices.Sorted(maps.Keys(codes))), "aergo explain lists them."), "there is no error code %q", c.Args().First())
	}
	a.Say("%s  (exit status %d)\n%s\n%s", code, e.Exit, e.Means, e.Do)
	if e.Example != "" {
		a.Say("\n  %s", strings.ReplaceAll(e.Example, "\n", "\n  "))
	}
	return a.Document(e)
}

// fullCode completes a code: 410, 0410 and ag0410 mean AG0410.
func fullCode(typed string) string {
	code := strings.ToUpper(strings.Trim(typed, "[]"))
	digits := strings.TrimPrefix(code, "AG")
	if n, err := strconv.ParseUint(digits, 10, 16); err == nil {
		return fmt.Sprintf("AG%04d", n)
	}
	return code
}
