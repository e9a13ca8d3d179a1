package importer

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/repo"
)

// PipeName is the name for the copy of a pipe that has no name of its own. Its table is named after the contract.
const PipeName = "the pipe"

// Files are the open files of one import. Each is for another contract.
type Files []*File

// Prepare is File.Prepare for all files.
func (files Files) Prepare(ctx context.Context, r *repo.Repository, o LoadOptions) error {
	for _, f := range files {
		if _, err := f.Prepare(ctx, r, o); err != nil {
			return err
		}
	}
	if why := files.whyStatements(); why != "" && o.InParts {
		files[0].Draft.noteOnce("", "the rows arrive in one transaction and not in parts, because %s", why)
	}
	return nil
}

// tables returns the tables of the prepared files, parents first.
func (files Files) tables() (tables []*Table) {
	for _, f := range files {
		tables = append(tables, f.loadOrder...)
	}
	return tables
}

// A Group has the files of an import that go to one contract.
type Group struct {
	Contract string // "" if the import has a single file, and the user has named no contract

	members        []member
	leftOut        []string // the other entries of a folder
	isOneOfSeveral bool
}

// A member is a file of a group.
type member struct {
	path     string
	folder   string // the name of its folder, if the user has named that
	exported string // the contract in a name such as shop.item.csv, which an export gives
	stem     string // its name without that contract and the ending
}

var exportedName = lazyregexp.New(`^([a-z][a-z0-9_]*)\.([A-Za-z_][^.]*)$`)

func memberOf(path, folder string) member {
	m := member{path: path, folder: folder, stem: stemOf(path)}
	if parts := exportedName().FindStringSubmatch(m.stem); parts != nil && IsTableFile(path) {
		m.exported, m.stem = parts[1], parts[2]
	}
	return m
}

// IsTableFile tells by its name whether the import of a folder reads a file. It skips hidden files, and the locks of spreadsheet programs.
func IsTableFile(path string) bool {
	endings := []string{".csv", ".tsv", ".xlsx", ".json", ".jsonl", ".ndjson"}
	return !isHidden(filepath.Base(path)) && slices.Contains(endings, strings.ToLower(filepath.Ext(path)))
}

func isHidden(name string) bool { return strings.HasPrefix(name, ".") || strings.HasPrefix(name, "~$") }

// Groups divides files and folders among their contracts. Unless the user has named one contract for all, a file goes to the one that an
// export has put into its name, or else to one that is named after its folder or after itself.
func Groups(paths []string, contract string) ([]*Group, error) {
	if len(paths) == 0 {
		return nil, fault.New(fault.InvalidArgument, "", "no file is named for the import")
	}
	members, leftOut, err := listMembers(paths)
	if err != nil {
		return nil, err
	}
	if len(members) == 1 && members[0].folder == "" {
		return []*Group{{Contract: contract, members: members}}, nil
	}

	var groups []*Group
	for _, m := range members {
		name := cmp.Or(contract, m.exported, ContractName(cmp.Or(m.folder, m.stem)))
		g := slicesx.Find(groups, func(g *Group) bool { return g.Contract == name })
		if g == nil {
			g = &Group{Contract: name, isOneOfSeveral: true}
			groups = append(groups, g)
		}
		if err := g.add(m); err != nil {
			return nil, err
		}
	}
	groups[0].leftOut = leftOut
	return groups, nil
}

// listMembers returns the files that some paths stand for, and the other entries of their folders.
func listMembers(paths []string) (members []member, leftOut []string, err error) {
	for _, path := range paths {
		if info, err := os.Stat(path); err != nil || !info.IsDir() { // Open reports the error
			members = append(members, memberOf(path, ""))
			continue
		}
		entries, err := os.ReadDir(path)
		if err != nil {
			return nil, nil, Readable(path, nil, err)
		}
		absolute, err := filepath.Abs(path)
		if err != nil {
			return nil, nil, Readable(path, nil, err)
		}

		before := len(members)
		for _, entry := range entries {
			if name := entry.Name(); IsTableFile(name) && !entry.IsDir() {
				members = append(members, memberOf(filepath.Join(path, name), filepath.Base(absolute)))
			} else if !isHidden(name) {
				leftOut = append(leftOut, name)
			}
		}
		if len(members) == before {
			return nil, nil, fault.New(fault.FileAccess, nextForFolder, "%s is a folder without a CSV, xlsx or JSON file", filepath.Base(absolute))
		}
	}
	return members, leftOut, nil
}

func (g *Group) add(m member) error {
	for _, other := range g.members {
		if m.exported != "" && other.exported != "" && m.exported != other.exported {
			return fault.New(fault.InvalidArgument, "Leave --as out, or name only the files of one contract.",
				"%s and %s are exports of two contracts, but both would go to %s", filepath.Base(other.path), filepath.Base(m.path), g.Contract)
		}
	}
	g.members = append(g.members, m)
	return nil
}

// Path returns the path of the first file.
func (g *Group) Path() string { return g.members[0].path }

// Open is the function Open for all files of the group. The Contract of the options must be that of the group.
func (g *Group) Open(ctx context.Context, o Options) (*File, error) {
	if !g.isOneOfSeveral {
		return Open(ctx, g.Path(), o)
	}
	if len(o.Tables) > 0 {
		return nil, fault.New(fault.InvalidArgument, "Name each file after its table, and name only the files that you want.", "--table is for a single file")
	}

	f := newFile(g.Path(), o)
	f.isOneOfSeveral = true
	if len(g.members) > 1 {
		f.Draft.From = cmp.Or(g.members[0].folder, f.Draft.From+" and other files")
	}
	sheets := &sheetSource{Options: &f.options, isSet: true, leftOut: g.leftOut}
	f.source = sheets
	for _, m := range g.members {
		if err := m.addTo(sheets); err != nil {
			return nil, errors.Join(err, f.Close())
		}
	}
	if err := f.draft(ctx); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

func (m member) addTo(sheets *sheetSource) error {
	info, err := os.Stat(m.path)
	if err := Readable(m.path, info, err); err != nil {
		return err
	}
	if hasSchema(beginning(m.path)) {
		return fault.New(fault.ImportRefused, "Import it by itself.", "%s is a database or a dump, which cannot be imported together with other files", filepath.Base(m.path))
	}
	return sheets.open(m.path, m.stem)
}
