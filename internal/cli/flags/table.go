package flags

import (
	"cmp"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/tool/tablefile"
)

// Text returns the flags that say how the text of a CSV file is read.
func Text() []ucli.Flag {
	return []ucli.Flag{
		&ucli.StringFlag{Name: "separator", Usage: "fields of a CSV file are separated by `C` (default: detected)"},
		&ucli.StringFlag{Name: "encoding", Usage: "the file is text in encoding `NAME`, such as windows-1250 or euc-kr"},
	}
}

// Table returns the flags that say how a file writes a table.
func Table() []ucli.Flag {
	return append(Text(),
		&ucli.StringFlag{Name: "decimal-mark", Usage: "the file's numbers have this `MARK` before their decimals: point or comma"},
		&ucli.StringFlag{Name: "date-order", Usage: "the file's dates have day, month and year in this `ORDER`: dmy, mdy or ymd"},
		&ucli.StringFlag{Name: "header-row", Usage: "line `N` of the file names the columns; 0 if none does"},
		&ucli.StringFlag{Name: "sheet", Usage: "read only sheet `NAME` of a workbook"},
		&ucli.StringFlag{Name: "totals", Usage: "`WHAT` to do with lines that look like totals: keep or skip"},
	)
}

// TableFormat returns what the flags of Table state.
func TableFormat(c *ucli.Context) (f tablefile.Format, err error) {
	for _, flag := range Table() {
		if name := flag.Names()[0]; c.IsSet(name) {
			err = cmp.Or(err, f.Set(name, c.String(name)))
		}
	}
	return f, err
}
