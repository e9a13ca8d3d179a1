package auditreport

import (
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"html"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// A Format is a kind of file for a Report.
type Format struct {
	write   func(io.Writer, *Report) error
	recipe  func(file []byte) (Recipe, error)
	compare func(given, computed []byte) error // describes the first difference
}

var (
	htmlFormat     = Format{writeHTML, findRecipe, comparePages}
	workbookFormat = Format{writeWorkbook, workbookRecipe, compareWorkbooks}
)

// FormatOf returns the format that the name of a file asks for, or nil for the text report.
func FormatOf(name string) *Format {
	switch strings.ToLower(filepath.Ext(name)) {
	case ".html", ".htm":
		return &htmlFormat
	case ".xlsx":
		return &workbookFormat
	}
	return nil
}

// Encode returns the file of a report.
func (f *Format) Encode(r *Report) ([]byte, error) {
	var file bytes.Buffer
	err := f.write(&file, r)
	return file.Bytes(), err
}

func comparePages(given, computed []byte) error {
	return compareMarkup(bytes.NewReader(given), bytes.NewReader(computed), "\n")
}

func workbookRecipe(file []byte) (Recipe, error) {
	parts, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return Recipe{}, err
	}
	part, err := parts.Open("docProps/core.xml")
	if err != nil {
		return Recipe{}, err
	}
	defer part.Close()
	text, err := io.ReadAll(io.LimitReader(part, maxRecipe))
	if err != nil {
		return Recipe{}, err
	}
	return findRecipe(text)
}

// compareWorkbooks compares all parts, so that a hidden row or another number format is a difference, too. The order and the
// compression of the parts vary.
func compareWorkbooks(given, computed []byte) error {
	var parts [2][]*zip.File
	for i, file := range [][]byte{given, computed} {
		archive, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
		if err != nil {
			return err
		}
		parts[i] = slices.SortedFunc(slices.Values(archive.File), func(a, b *zip.File) int { return strings.Compare(b.Name, a.Name) }) // sheets first
	}
	if !slices.EqualFunc(parts[0], parts[1], func(a, b *zip.File) bool { return a.Name == b.Name }) {
		return errors.New("the workbook has other sheets or parts")
	}
	for i, part := range parts[0] {
		a, err1 := part.Open()
		b, err2 := parts[1][i].Open()
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		if err := cmp.Or(compareMarkup(a, b, "</row>"), a.Close(), b.Close()); err != nil {
			return fmt.Errorf("in %s, %w", part.Name, err)
		}
	}
	return nil
}

var markupTags = lazyregexp.New(`(\s*<[^>]*>\s*)+`)

// compareMarkup quotes the first row that differs. It stops there, so a forged archive cannot make it read more than the true one.
func compareMarkup(given, computed io.Reader, rowEnd string) error {
	const chunk, quoted = 1 << 20, 200
	for {
		a, err1 := io.ReadAll(io.LimitReader(given, chunk))
		b, err2 := io.ReadAll(io.LimitReader(computed, chunk))
		if err := errors.Join(err1, err2); err != nil || len(a)+len(b) == 0 {
			return err
		}
		for differs := !bytes.Equal(a, b); differs; {
			var x, y []byte
			x, a, _ = bytes.Cut(a, []byte(rowEnd))
			y, b, _ = bytes.Cut(b, []byte(rowEnd))
			if bytes.Equal(x, y) && len(a)+len(b) > 0 {
				continue
			}
			words := func(row []byte) string {
				return human.Shorten(html.UnescapeString(strings.Trim(markupTags().ReplaceAllString(string(row), " | "), " |")), quoted)
			}
			if words(x) == words(y) {
				return fmt.Errorf("the file differs near %q", words(y))
			}
			return fmt.Errorf("the file has %q, but the ledger gives %q", words(x), words(y))
		}
	}
}
