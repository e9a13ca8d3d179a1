package compat_test

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/constant"
	"go/types"
	"reflect"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"
	"golang.org/x/tools/go/types/typeutil"
)

// A running program shows only the fields that have a value, and some commands and routes need other machines. So the source is
// read, too. A line of source.txt is a label, and the words that belong to it:
//
//	record.Tag: .name:string .name! .message:string     a type with JSON tags; ! marks a field that is never left out
//	cli.tag(): …                                        what a function prints as JSON
//	route: GET,/-/login                                 a route below /-/, of a page, or of replication
//	metric: aergo_validators                            the name of a metric
//	toml sso.Config: toml.issuer:string                 the keys of a file with settings
//	cbor dd.NameOwner: cbor.1:string cbor.1!            the layout of a stored object or a message
//	aergo-sim: -seed:Uint64                             a flag of package flag

// printers are the functions that print their last argument as JSON.
var printers = []string{"Emit", "EmitLine", "Document", "WriteJSON", "(*encoding/json.Encoder).Encode"}

// isOfCommands reports whether a package has commands, or their shared steps.
func isOfCommands(p *packages.Package) bool {
	rest, isBelow := strings.CutPrefix(p.PkgPath+"/", modulePath+"/internal/cli/")
	layer, _, _ := strings.Cut(rest, "/")
	return isBelow && slices.Contains([]string{"", "command", "family", "shared"}, layer)
}

// labelOf returns the label of a declaration. The packages of the commands count as one, so code can move between them and keep its label.
func labelOf(p *packages.Package, name string) string {
	if isOfCommands(p) {
		return "cli." + strings.ToLower(name[:1]) + name[1:]
	}
	return p.Name + "." + name
}

func sourceLines(module []*packages.Package) (lines []string) {
	add := func(label string, words ...string) {
		if slices.Sort(words); len(words) > 0 {
			lines = append(lines, label+": "+strings.Join(slices.Compact(words), " "))
		}
	}
	for _, p := range module {
		text := func(e ast.Expr) string {
			if v := p.TypesInfo.Types[e].Value; v != nil && v.Kind() == constant.String {
				return constant.StringVal(v)
			}
			return ""
		}
		wordsOf := func(value ast.Expr) []string {
			words := fieldsOf("json", "", p.TypesInfo.TypeOf(value), nil)
			if literal, ok := value.(*ast.CompositeLit); ok && slices.Contains(words, ":object") {
				for _, e := range literal.Elts {
					if pair, ok := e.(*ast.KeyValueExpr); ok && text(pair.Key) != "" {
						words = slices.DeleteFunc(words, func(w string) bool { return strings.HasPrefix(w, ".*") })
						words = append(append(words, "."+text(pair.Key)+"!"), fieldsOf("json", "."+text(pair.Key), p.TypesInfo.TypeOf(pair.Value), nil)...)
					}
				}
			}
			return words
		}
		for _, file := range p.Syntax {
			function := ""
			ast.Inspect(file, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.FuncDecl:
					function = labelOf(p, n.Name.Name) + "()"
				case *ast.TypeSpec:
					if t := p.TypesInfo.TypeOf(n.Name); strings.Contains(t.Underlying().String(), `"json:`) {
						add(labelOf(p, n.Name.Name), fieldsOf("json", "", t, nil)...)
					}
					for _, format := range []string{"toml", "cbor"} {
						if t := p.TypesInfo.TypeOf(n.Name); strings.Contains(t.Underlying().String(), `"`+format+":") && p.Name != "control" { // its socket joins only equal versions
							add(format+" "+p.Name+"."+n.Name.Name, fieldsOf(format, format, t, nil)...)
						}
					}
				case *ast.ValueSpec:
					for i, value := range n.Values {
						if strings.HasPrefix(text(value), "/-/") {
							add("route", text(value))
						} else if text(value) != "" && strings.Contains(p.TypesInfo.TypeOf(n.Names[i]).String(), "/hosting.Operation[") {
							add("route", "POST,/-/host/"+text(value))
						}
					}
				case *ast.AssignStmt: // a map may be printed later
					if literal, ok := n.Rhs[0].(*ast.CompositeLit); ok && isOfCommands(p) && len(literal.Elts) > 0 && p.TypesInfo.TypeOf(literal).String() == "map[string]any" {
						add(function, wordsOf(literal)...)
					}
				case *ast.BasicLit:
					if p.Name == "sync" && strings.HasPrefix(text(n), "/v1/") && text(n) != "/v1/" {
						add("route", text(n))
					} else if p.Name == "webui" && (strings.HasPrefix(text(n), "GET /") || strings.HasPrefix(text(n), "POST /")) {
						add("route", strings.ReplaceAll(text(n), " ", ","))
					} else if p.Name == "daemon" && strings.HasPrefix(text(n), "aergo_") {
						add("metric", text(n))
					}
				case *ast.CallExpr:
					f, _ := typeutil.Callee(p.TypesInfo, n).(*types.Func)
					switch {
					case f == nil || f.Pkg() == nil || len(n.Args) == 0:
					case isOfCommands(p) && slices.Contains(printers, f.Name()), slices.Contains(printers, f.FullName()):
						add(function, wordsOf(n.Args[len(n.Args)-1])...)
					case strings.HasPrefix(f.FullName(), "(*net/http.ServeMux).Handle") && strings.Contains(text(n.Args[0]), "/-/"):
						add("route", strings.ReplaceAll(text(n.Args[0]), " ", ","))
					case f.Pkg().Path() == "flag" && len(n.Args) >= 3:
						add(p.PkgPath[strings.LastIndex(p.PkgPath, "/")+1:], "-"+text(n.Args[len(n.Args)-3])+":"+strings.TrimSuffix(f.Name(), "Var"))
					}
				}
				return true
			})
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

// fieldsOf returns a word for the type of a value at a path, and for everything in it. format is the key of the struct tags, and above has
// the types around the value.
func fieldsOf(format, path string, t types.Type, above []types.Type) []string {
	has := func(method string) bool {
		found, _, _ := types.LookupFieldOrMethod(t, true, nil, method)
		return found != nil
	}
	if slices.ContainsFunc(above, func(a types.Type) bool { return types.Identical(a, t) }) {
		return []string{path + ":recursive"}
	} else if has("Marshal" + strings.ToUpper(format)) {
		return []string{path + ":any"}
	} else if has("MarshalText") && format != "cbor" {
		return []string{path + ":string"}
	}
	above = append(slices.Clip(above), t)
	switch u := t.Underlying().(type) {
	case *types.Pointer:
		return fieldsOf(format, path, u.Elem(), above)
	case *types.Basic:
		for info, kind := range map[types.BasicInfo]string{types.IsBoolean: "boolean", types.IsInteger: "integer", types.IsFloat: "number", types.IsString: "string"} {
			if u.Info()&info != 0 {
				return []string{path + ":" + kind}
			}
		}
	case *types.Slice:
		if types.Identical(u.Elem(), types.Typ[types.Byte]) {
			return []string{path + ":base64"}
		}
		return fieldsOf(format, path+"[]", u.Elem(), above)
	case *types.Array:
		return fieldsOf(format, path+"[]", u.Elem(), above)
	case *types.Map:
		return append(fieldsOf(format, path+".*", u.Elem(), above), path+":object")
	case *types.Struct:
		words := []string{path + ":object"}
		for i := range u.NumFields() {
			f := u.Field(i)
			name, options, _ := strings.Cut(reflect.StructTag(u.Tag(i)).Get(format), ",")
			if format == "cbor" && strings.Contains(u.Tag(0), "toarray") {
				name = fmt.Sprint("#", i)
			}
			if f.Embedded() && name == "" {
				words = append(words, fieldsOf(format, path, f.Type(), above)...)
			} else if f.Exported() && name != "-" {
				at := path + "." + cmp.Or(name, f.Name())
				if !strings.Contains(options, "omit") && format != "toml" {
					words = append(words, at+"!")
				}
				if strings.Contains(options, "string") {
					words = append(words, at+":string")
				} else {
					words = append(words, fieldsOf(format, at, f.Type(), above)...)
				}
			}
		}
		return words
	}
	return []string{path + ":any"}
}

// lostLines describes the released lines whose words no current line has. Labels are private names, which may change. So a line is
// kept by one with the same label or by a new one, and by any line if its label is gone.
func lostLines(released, now []string) (lost []string) {
	type line struct {
		label string
		words []string // sorted
		isNew bool
	}
	var current []line
	for _, text := range now {
		label, words, _ := strings.Cut(text, ": ")
		current = append(current, line{label, strings.Fields(words), !slices.Contains(released, text)})
	}
	for _, text := range released {
		label, words, _ := strings.Cut(text, ": ")
		gone := !slices.ContainsFunc(current, func(c line) bool { return c.label == label })
		fewest := strings.Fields(words)
		for _, c := range current {
			if len(fewest) > 0 && (gone || c.isNew || c.label == label) {
				missing := slices.DeleteFunc(strings.Fields(words), func(w string) bool { _, has := slices.BinarySearch(c.words, w); return has })
				if len(missing) < len(fewest) {
					fewest = missing
				}
			}
		}
		if len(fewest) > 0 {
			lost = append(lost, fmt.Sprintf("%s has lost %s", label, strings.Join(fewest, " ")))
		}
	}
	return lost
}

func TestRecordsMayMoveAndGrow(t *testing.T) {
	t.Parallel()
	released := []string{"cli.tag: .id:string .name:string", "cli.user: .id:string .name:string"}
	for now, want := range map[string]string{
		"cli.tag: .id:string .more:integer .name:string": "",
		"record.Tag: .id:string .name:string":            "",
		"cli.tag: .id:integer .name:string":              "cli.tag has lost .id:string",
		"cli.tag: .id:string .title:string":              "cli.tag has lost .name:string",
	} {
		if got := strings.Join(lostLines(released, []string{now, released[1]}), "; "); got != want {
			t.Errorf("%s: got %q, want %q", now, got, want)
		}
	}
}
