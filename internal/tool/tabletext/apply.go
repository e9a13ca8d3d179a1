package tabletext

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/tool/csvfile"
)

// A File is the content of a table file.
type File struct {
	Path string // in its folder, with slashes
	Data []byte
}

// A Change has what may differ from a version. Files that it does not name stay.
type Change struct {
	Files    []File
	Removed  []string // paths
	IsFolder bool
}

// Options say what the content of the files does not show.
type Options struct {
	Format csvfile.Format // what is zero in it is detected

	// Keys has the headers of the keys by the paths of the files, or under "" for all others. A file with no headers gets no key.
	Keys map[string][]string
	// Ask chooses the key of a file that has neither a stated nor a stored one. If it is nil, that is KeyQuestion.Likely.
	Ask func(KeyQuestion) ([]string, error)

	// Skip is for past versions. If it is set, a bad file is passed to it and stays as it was. A file then gets its stated key with the first
	// version that fits it.
	Skip func(error)
}

func (o Options) keyOf(path string) (headers []string, isStated bool) {
	if headers, isStated = o.Keys[path]; !isStated {
		headers, isStated = o.Keys[""]
	}
	return headers, isStated
}

// A Result is a version with a change.
type Result struct {
	plaindb.Version
	Renamed *plaindb.Schema     // the old schema with the new names
	Keys    map[string][]string // of the files that have changed, as in Options
	Notes   []string            // about keys, encodings, and columns that were renamed, dropped or retyped
}

// Apply returns a version with a change. If files are bad, the error joins one for each, such as a BadLines.
func Apply(base plaindb.Version, change Change, o Options, compile plaindb.Compiler) (Result, error) {
	a, err := newApplier(base, change, o)
	if err != nil {
		return Result{}, err
	}

	var refusals []error
	for _, f := range change.Files {
		err := a.addFile(f)
		_, hasBadLines := errors.AsType[*BadLines](err)
		switch {
		case err == nil:
		case !hasBadLines && !fault.Is(err, fault.ImportRefused):
			return Result{}, err
		case o.Skip != nil:
			o.Skip(err)
		default:
			refusals = append(refusals, err)
		}
	}
	if len(refusals) > 0 {
		return Result{}, errors.Join(refusals...)
	}
	return a.finish(compile)
}

// An applier has the state of Apply.
type applier struct {
	Result
	base     plaindb.Version
	options  Options
	isFolder bool

	tables  map[string]*plaindb.Table // of the base, by path
	removed map[string]*storedFile    // by path; a renamed file is taken out
	names   nameSet                   // of the tables and other objects
	paths   map[string]string         // of the new version, by their small letters

	drafts []*draft // that wait for the new schema
	edits  edits
}

func newApplier(base plaindb.Version, change Change, o Options) (*applier, error) {
	tables, err := Tables(base)
	if err != nil {
		return nil, err
	}
	a := &applier{base: base, options: o, isFolder: change.IsFolder, tables: tables}
	a.Keys = map[string][]string{}

	a.names = nameSet{plaindb.LayoutTable: true}
	for _, object := range base.Objects {
		a.names[aergosql.Fold(object.Name)] = true
	}
	a.paths = map[string]string{}
	for path := range tables {
		a.paths[strings.ToLower(path)] = path
	}

	a.removed = map[string]*storedFile{}
	for _, path := range change.Removed {
		t := tables[path]
		if t == nil {
			continue
		}
		if a.removed[path], err = readFile(base, t); err != nil {
			return nil, err
		}
		delete(a.names, aergosql.Fold(t.Name))
		delete(a.paths, strings.ToLower(path))
	}
	return a, nil
}

// addFile reads and checks a file. If that fails, it changes nothing.
func (a *applier) addFile(f File) (err error) {
	if err := a.checkPath(f.Path); err != nil {
		return err
	}
	var was *storedFile
	if t := a.tables[f.Path]; t != nil {
		if was, err = readFile(a.base, t); err != nil {
			return err
		}
		_, hasStatedKey := a.options.keyOf(f.Path)
		isStated := hasStatedKey || a.options.Format != csvfile.Format{}
		if !isStated && bytes.Equal(was.bytes(), f.Data) {
			return nil
		}
	}

	d, err := readDraft(f, a.options.Format, was)
	if err != nil {
		return err
	}
	if was == nil {
		d.table = maps.Clone(a.names).take(tableName(f.Path))
		d.was = a.predecessorOf(d)
	} else {
		d.table = was.Name
	}
	if err := a.check(d); err != nil {
		return err
	}
	return a.accept(d)
}

func (a *applier) checkPath(path string) error {
	if !utf8.ValidString(path) || !IsValidPath(path) {
		return fault.New(fault.ImportRefused, "Rename it.", "%q cannot be the name of a tracked table file", path)
	}
	if other, exists := a.paths[strings.ToLower(path)]; exists && other != path {
		return fault.New(fault.ImportRefused, "Rename one of them.", "%s and %s would be one file on systems that ignore case", other, path)
	}
	return nil
}

// predecessorOf returns the only removed file that has the headers of a new one, or nil.
func (a *applier) predecessorOf(d *draft) (found *storedFile) {
	for _, f := range a.removed {
		hasHeaders := slices.EqualFunc(f.columns, d.header.Cells, func(c storedColumn, cell string) bool {
			header, _ := csvfile.ReadCell(cell, d.Separator) // the spelling does not matter
			return header == c.header
		})
		if hasHeaders && found != nil {
			return nil
		}
		if hasHeaders {
			found = f
		}
	}
	return found
}

// check gives a draft its columns and its key, and fails if it has bad lines.
func (a *applier) check(d *draft) error {
	d.findUntouchedLines()
	d.matchColumns()
	d.chooseTypes()

	options := a.options
	if len(d.bad) > 0 {
		options.Ask = nil
	}
	if err := d.chooseKey(options, a.isFolder); err != nil {
		return err
	}
	d.keepKeysAsText()
	malformed := len(d.bad)
	if err := d.readKeys(a.base.Name); err != nil {
		return err
	}
	if isBeforeKey := a.options.Skip != nil && (d.was == nil || d.was.HasLineID()); isBeforeKey && d.hasBadKey {
		d.key, d.hasBadKey, d.bad = nil, false, d.bad[:malformed]
	}
	d.noteKey()
	return d.badLinesError()
}

func (a *applier) accept(d *draft) error {
	if d.was != nil && d.was.path != d.path {
		d.note("it takes the place of %s", d.was.path)
		delete(a.removed, d.was.path)
	}
	a.names[aergosql.Fold(d.table)] = true
	a.paths[strings.ToLower(d.path)] = d.path
	a.Keys[d.path] = d.keyHeaders()
	a.Notes = append(a.Notes, d.notes...)

	if d.needsDeclaration() || len(d.renames()) > 0 {
		a.drafts = append(a.drafts, d)
		return nil
	}
	return a.edits.writeFile(d, a.base.Schema)
}

func (a *applier) finish(compile plaindb.Compiler) (_ Result, err error) {
	if err := a.changeSchema(compile); err != nil {
		return Result{}, err
	}
	for _, f := range a.removed {
		a.edits.dropFile(f)
	}
	for _, d := range a.drafts {
		if err := a.edits.writeFile(d, a.Schema); err != nil {
			return Result{}, err
		}
	}
	if err := a.describeDatabase(); err != nil {
		return Result{}, err
	}

	a.Rows, err = a.edits.applyTo(a.base.Rows)
	return a.Result, err
}

// changeSchema sets Renamed and Schema. Tables are dropped first, because others may get their names.
func (a *applier) changeSchema(compile plaindb.Compiler) (err error) {
	a.Version = a.base
	if a.base.Table(plaindb.LayoutTable) != nil && !a.base.HasTableFiles() {
		return fault.New(fault.AlreadyExists, "Choose another name with --as.", "%s has a table %s of its own", a.base.Name, plaindb.LayoutTable)
	}
	advance := func(source string) (err error) {
		if source != a.Source {
			a.Schema, err = compile(a.Name, source)
		}
		return err
	}

	tables := map[string]string{plaindb.LayoutTable: plaindb.LayoutSQL}
	for _, f := range a.removed {
		tables[f.Name] = ""
	}
	if err := advance(a.SourceWithTables(tables)); err != nil {
		return err
	}

	var renames []plaindb.Renaming
	for _, d := range a.drafts {
		renames = append(renames, d.renames()...)
	}
	renamed, err := a.Version.Renamed(renames)
	if err != nil {
		return err
	}
	if err := advance(renamed); err != nil {
		return err
	}
	a.Result.Renamed = a.Schema

	clear(tables)
	for _, d := range a.drafts {
		if d.needsDeclaration() {
			tables[d.table] = d.declaration(a.Table(d.table))
		}
	}
	return advance(a.SourceWithTables(tables))
}

func (a *applier) describeDatabase() error {
	_, stored, err := readLayout(a.base, "")
	if err != nil {
		return err
	}
	l := layout{}
	if a.isFolder {
		l.set(wholeFile, property{name: folderProperty}, yes)
	}
	return a.edits.setLayout(a.Schema, "", l, stored)
}
