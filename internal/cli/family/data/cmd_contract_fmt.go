package data

import (
	"os"

	"github.com/rogpeppe/go-internal/diff"
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

type formatJSON struct {
	File    string `json:"file"`
	Changed bool   `json:"changed"`
	Text    string `json:"text,omitempty"` // the formatted source; empty with -w
}

// contractFmtCommand returns aergo contract fmt.
func contractFmtCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "fmt", Usage: "format contracts and their tests", ArgsUsage: "[FILE.sql…]",
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "write", Aliases: []string{"w"}, Usage: "rewrite the files instead of printing them"},
			&ucli.BoolFlag{Name: "diff", Usage: "print only the lines that would change"},
		},
		Action:      a.Action(contractFmt),
		RunsLocally: cmdline.Always,
		Description: `Formatting changes only white space and keyword case. Without a file, standard input is read. With
--diff, the exit status is 1 if a file would change.`,
	}
}

func contractFmt(a *command.Context, c *ucli.Context) error {
	files := c.Args().Slice()
	if len(files) == 0 {
		files = []string{"-"}
	}
	list := []formatJSON{}
	for _, file := range files {
		if file == "-" && c.Bool("write") {
			return fault.New(fault.InvalidArgument, "aergo contract fmt -w FILE.sql", "-w needs the names of files, not standard input")
		}
		text, err := a.ReadText(file, command.MaxSource)
		if err != nil {
			return err
		}
		laid, err := sqlcontract.Format(file, text)
		if err != nil {
			return err
		}
		j := formatJSON{File: file, Changed: laid != text}
		switch {
		case c.Bool("write"):
			if j.Changed {
				var path string
				if path, err = a.Output(file); err == nil {
					err = replaceFile(path, laid)
				}
			}
		case c.Bool("diff"):
			if j.Changed {
				a.Status = 1
			}
			if j.Changed && !a.JSON {
				_, err = a.Out.Write(diff.Diff(file, []byte(text), file+" formatted", []byte(laid)))
			}
		case a.JSON:
			j.Text = laid
		default:
			_, err = a.Out.WriteString(laid)
		}
		if err != nil {
			return err
		}
		list = append(list, j)
	}
	return a.Document(list)
}

// replaceFile replaces a file atomically and keeps its permissions.
func replaceFile(path, text string) error {
	info, err := os.Stat(path)
	if err == nil {
		err = atomicfile.Replace(path, []byte(text), info.Mode().Perm())
	}
	if err != nil {
		return fault.New(fault.FileAccess, "", "%s cannot be written: %w", path, err)
	}
	return nil
}
