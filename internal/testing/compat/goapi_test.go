package compat_test

import (
	"archive/zip"
	"bytes"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/gcexportdata"
	"golang.org/x/tools/go/packages"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

const modulePath = "github.com/aergo-git/aergo-git"

// load type-checks the libraries and commands of the module in a folder.
func load(t *testing.T, dir string) []*packages.Package {
	tier.Needs(t, "go")
	var paths []string
	for _, p := range must(packages.Load(&packages.Config{Dir: dir, Mode: packages.NeedName}, "./...")) {
		if p.Name != "main" || strings.HasPrefix(p.PkgPath, modulePath+"/cmd/") {
			paths = append(paths, p.PkgPath)
		}
	}
	all := must(packages.Load(&packages.Config{Dir: dir, Mode: packages.LoadSyntax}, paths...))
	if packages.PrintErrors(all) > 0 || len(public(all)) == 0 {
		t.Fatalf("the packages in %s cannot be loaded, so they cannot be compared", dir)
	}
	return all
}

func isInternal(p *types.Package) bool {
	return strings.HasPrefix(p.Path(), modulePath) && strings.Contains(p.Path(), "/internal/")
}

// public returns the packages that other modules can import.
func public(all []*packages.Package) (list []*types.Package) {
	for _, p := range all {
		if p.Name != "main" && len(p.Syntax) > 0 && !isInternal(p.Types) {
			list = append(list, p.Types)
		}
	}
	return list
}

// exportData returns the export data of each public package, by its path.
func exportData(all []*packages.Package) map[string][]byte {
	files := map[string][]byte{}
	for _, p := range public(all) {
		var data bytes.Buffer
		check(gcexportdata.Write(&data, nil, p))
		files[p.Path()+".a"] = data.Bytes()
	}
	return files
}

// releasedPackages reads the export data of a release.
func releasedPackages(release string) (list []*types.Package) {
	z := must(zip.OpenReader(filepath.Join(release, "go.zip")))
	defer z.Close()
	for _, f := range z.File {
		data := bytes.NewReader(must(fs.ReadFile(z, f.Name)))
		list = append(list, must(gcexportdata.Read(data, token.NewFileSet(), map[string]*types.Package{}, strings.TrimSuffix(f.Name, ".a"))))
	}
	return list
}

// TestSourceOfEveryRelease holds that the exported Go names and signatures of every release are still there, and its JSON records.
func TestSourceOfEveryRelease(t *testing.T) {
	t.Parallel()
	module := load(t, root)
	now, lines := public(module), sourceLines(module)
	for _, release := range releases(t) {
		before := releasedPackages(release)
		var broken []string
		for _, c := range apidiff.ModuleChanges(&apidiff.Module{Path: modulePath, Packages: before}, &apidiff.Module{Path: modulePath, Packages: now}).Changes {
			if !c.Compatible && !onlyMoved(c.Message, now) {
				broken = append(broken, c.Message)
			}
		}
		broken = slices.Concat(broken, changedElsewhere(before, now), changedConstants(before, now), lostLines(linesOf(filepath.Join(release, "source.txt")), lines))
		for _, what := range broken {
			t.Errorf("this breaks programs of release %s: %s", filepath.Base(release), what)
		}
	}
}

// changedElsewhere compares the members of the types that a public package hands out, but does not declare: internal types, and
// those behind an alias. apidiff compares only their names.
func changedElsewhere(before, now []*types.Package) (broken []string) {
	was, is := reachable(before), reachable(now)
	for name, old := range was {
		current := is[name]
		if current == nil || !isInternal(current.Obj().Pkg()) && current.Obj().Pkg().Path() == old.Obj().Pkg().Path() {
			continue // apidiff reports this
		}
		members := membersOf(current)
		for member, typ := range membersOf(old) {
			if members[member] == nil || spelled(members[member]) != spelled(typ) {
				broken = append(broken, name+"."+member+": removed or changed from "+spelled(typ))
			}
		}
		if types.Comparable(old) && !types.Comparable(current) {
			broken = append(broken, name+": no longer comparable")
		}
	}
	return broken
}

// reachable returns the module's types that a program can get from the public packages, by package and name. Internal packages may move, so they count as one.
func reachable(list []*types.Package) map[string]*types.Named {
	found := map[string]*types.Named{}
	var visit func(types.Type)
	add := func(name string, t *types.Named) {
		if found[name] == nil {
			found[name] = t
			for _, member := range membersOf(t) {
				visit(member)
			}
		}
	}
	visit = func(t types.Type) {
		switch t := types.Unalias(t).(type) {
		case *types.Named:
			if p := t.Obj().Pkg(); p != nil && isInternal(p) {
				add("internal."+t.Obj().Name(), t.Origin())
			}
			for argument := range t.TypeArgs().Types() {
				visit(argument)
			}
		case *types.Signature:
			for _, v := range slices.Concat(slices.Collect(t.Params().Variables()), slices.Collect(t.Results().Variables())) {
				visit(v.Type())
			}
		case interface{ Elem() types.Type }:
			visit(t.Elem())
		}
	}
	for _, p := range list {
		for _, name := range p.Scope().Names() {
			if o := p.Scope().Lookup(name); o.Exported() {
				named, _ := types.Unalias(o.Type()).(*types.Named)
				if _, isType := o.(*types.TypeName); isType && named != nil {
					add(strings.TrimPrefix(p.Path(), modulePath+"/")+"."+name, named)
				}
				visit(o.Type())
			}
		}
	}
	return found
}

// membersOf returns the types of the exported fields and methods of a type.
func membersOf(t *types.Named) map[string]types.Type {
	members := map[string]types.Type{}
	var receiver types.Type = types.NewPointer(t)
	switch u := t.Underlying().(type) {
	case *types.Struct:
		for f := range u.Fields() {
			if f.Exported() {
				members[f.Name()] = f.Type()
			}
		}
	case *types.Interface:
		receiver = t
	default:
		members["(underlying type)"] = u
	}
	for m := range types.NewMethodSet(receiver).Methods() {
		if m.Obj().Exported() {
			members[m.Obj().Name()] = m.Type()
		}
	}
	return members
}

// spelled writes a type without packages and without the names of parameters.
func spelled(t types.Type) string {
	if f, ok := t.(*types.Signature); ok {
		unnamed := func(list *types.Tuple) *types.Tuple {
			var vars []*types.Var
			for v := range list.Variables() {
				vars = append(vars, types.NewParam(token.NoPos, nil, "", v.Type()))
			}
			return types.NewTuple(vars...)
		}
		t = types.NewSignatureType(nil, nil, nil, unnamed(f.Params()), unnamed(f.Results()), f.Variadic())
	}
	return strings.ReplaceAll(types.TypeString(t, func(*types.Package) string { return "" }), "interface{}", "any")
}
