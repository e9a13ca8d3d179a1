package compat_test

import (
	"cmp"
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
	targetOf := map[string]string{}
	for _, p := range now {
		for _, name := range p.Scope().Names() {
			if o, ok := p.Scope().Lookup(name).(*types.TypeName); ok && o.Exported() && o.IsAlias() {
				targetOf[p.Path()+"."+name] = types.Unalias(o.Type()).String()
			}
		}
	}
	resolved := func(typ string) string {
		return qualifiedName.ReplaceAllStringFunc(strings.ReplaceAll(typ, "...", "... "), func(name string) string {
			here := modulePath + "/" + m[1] + "." // apidiff leaves it out
			if name = cmp.Or(targetOf[name], targetOf[here+name], name); strings.Contains(name, "/internal/") {
				return "internal" + path.Ext(name)
			}
			return strings.TrimPrefix(name, here)
		})
	}
	return resolved(m[2]) == resolved(m[3])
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
