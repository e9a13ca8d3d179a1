package webui

import (
	"io"
	"net/url"
	"strings"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// A saved query is the file /queries/NAME.sql of the ledger, so it is signed, versioned and merged like any other file. Its first
// line may be a comment with the URL parameters of a chart. static/js/sql-save.js writes such files:
//
//	-- chart=bars&x=country&y=total
//	SELECT country, sum(amount) AS total FROM shop.sale GROUP BY country
const (
	queriesFolder = "/queries"
	queryEnding   = ".sql"
)

// QueryPath returns the path of a saved query's file.
func (v *visit) QueryPath(name string) string { return queriesFolder + "/" + name + queryEnding }

// savedQueries returns the names of the saved queries in order.
func (v *visit) savedQueries() (names []string, err error) {
	list, err := aergofs.Below(v, v.repo, v.At(), queriesFolder)
	for _, f := range list {
		if name, ok := strings.CutSuffix(strings.TrimPrefix(f.Path, queriesFolder+"/"), queryEnding); ok && name != "" {
			names = append(names, name)
		}
	}
	return names, err
}

// openSavedQuery continues the visit as if its address had the text of a saved query, and its chart unless the address has one.
func (v *visit) openSavedQuery(name string) error {
	text, err := v.readSavedQuery(name)
	if err != nil {
		return err
	}
	params := v.r.URL.Query()
	if comment, rest, _ := strings.Cut(text, "\n"); strings.HasPrefix(comment, "-- chart=") {
		saved, err := url.ParseQuery(strings.TrimSpace(strings.TrimPrefix(comment, "--")))
		if err != nil {
			return fault.New(fault.InvalidArgument, "Correct that line, or remove it.", "the first line of %s does not describe a chart: %w", v.QueryPath(name), err)
		}
		if text = rest; !params.Has("chart") {
			params["chart"], params["x"], params["y"] = saved["chart"], saved["x"], saved["y"]
		}
	}
	params.Set("q", text)
	v.r = v.r.Clone(v.r.Context())
	v.r.URL.RawQuery, v.r.Form = params.Encode(), params
	return nil
}

func (v *visit) readSavedQuery(name string) (string, error) {
	f, err := aergofs.Find(v, v.repo, v.At(), v.QueryPath(name))
	switch {
	case fault.Is(err, fault.NoSuchPath):
		return "", fault.New(fault.NoSuchPath, "Choose one from the list on the SQL page.", "there is no saved query %q", name)
	case err != nil:
		return "", err
	case f.Size > maxText:
		return "", fault.New(fault.InvalidArgument, "Shorten the query, or download it from the Files page.", "saved query %q is larger than %d KB", name, maxText>>10)
	}
	contents, err := aergofs.Open(v.repo, f)
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(io.NewSectionReader(contents, 0, f.Size))
	return string(text), err
}
