package compat_test

import (
	"go/constant"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"strings"
)

var (
	changeOfType  = regexp.MustCompile(`^\./([\w/]+)\..*?: changed from (.*) to (.*)$`)
	qualifiedName = regexp.MustCompile(`[\w./-]+`)
)

// onlyMoved reports whether a message of apidiff says only that a type is now behind an alias of its released name, or that an
// internal type, which programs cannot name, is in another package. apidiff does not follow such moves. changedElsewhere compares the members of such types.
func onlyMoved(message string, now []*types.Package) bool {
	m := changeOfType.FindStringSubmatch(message)
	if m == nil {
		return false
	}
	aliasOf := map[string]string{}
	for _, p := range now {
		for _, name := range p.Scope().Names() {
			if o, ok := p.Scope().Lookup(name).(*types.TypeName); ok && o.Exported() && o.IsAlias() {
				aliasOf[types.Unalias(o.Type()).String()] = p.Path() + "." + name
			}
		}
	}
	publicNames := func(typ string) string {
		return qualifiedName.ReplaceAllStringFunc(typ, func(name string) string {
			if alias, ok := aliasOf[name]; ok {
				name = alias
			} else if strings.Contains(name, "/internal/") {
				name = "internal" + path.Ext(name)
			}
			return strings.TrimPrefix(name, modulePath+"/"+m[1]+".")
		})
	}
	return publicNames(m[2]) == publicNames(m[3])
}

// changedConstants compares the values of constants. apidiff skips the value of a constant whose type has moved.
func changedConstants(before, now []*types.Package) (broken []string) {
	scopes := map[string]*types.Scope{}
	for _, p := range now {
		scopes[p.Path()] = p.Scope()
	}
	for _, p := range before {
		for _, name := range p.Scope().Names() {
			was, ok := p.Scope().Lookup(name).(*types.Const)
			if !ok || !was.Exported() || scopes[p.Path()] == nil {
				continue
			}
			if is, ok := scopes[p.Path()].Lookup(name).(*types.Const); ok && (was.Val().Kind() != is.Val().Kind() || !constant.Compare(was.Val(), token.EQL, is.Val())) {
				broken = append(broken, p.Path()+"."+name+": value changed")
			}
		}
	}
	return broken
}
