package pgcatalog

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

func (m *model) space(name string) *namespace {
	return slicesx.Find(m.spaces, func(s *namespace) bool { return s.Name == name })
}

// search returns what find gives for a schema, or for the first one on the path that has anything.
func search[T comparable](m *model, schema string, find func(*namespace) T) (none T) {
	for _, s := range choose(schema == "", m.path, m.spaces) {
		if schema != "" && s.Name != schema {
			continue
		} else if found := find(s); found != none {
			return found
		}
	}
	return none
}

func (m *model) relation(schema, name string) *relation {
	return search(m, schema, func(s *namespace) *relation { return s.relations[name] })
}

func (m *model) enum(schema, name string) *pgvalue.Type {
	return search(m, schema, func(s *namespace) *pgvalue.Type { return s.Enum(name) })
}

func (m *model) procedure(schema, name string) *procedure {
	return search(m, schema, func(s *namespace) *procedure {
		return slicesx.Find(m.procedures, func(p *procedure) bool { return p.space == s && p.name == name })
	})
}

// visible reports whether the name of an object finds it without its schema.
func (m *model) visible(object any) bool {
	switch x := object.(type) {
	case *relation:
		return m.relation("", x.name) == x
	case rowType:
		return m.visible(x.relation)
	case *procedure:
		return m.procedure("", x.name) == x
	case *pgvalue.Type:
		x = cmp.Or(x.Elem, x)
		return m.enum("", x.Name) == x && !pgvalue.HasType(x.Name)
	}
	return true
}

func quote(name string) string { return pgvalue.QuoteIdentifier(name) }

func qualified(schema, name string) string {
	return quote(schema) + "." + quote(name)
}

// needsSchema reports whether an object is written with its schema. Beyond the chosen path, a name alone may be ambiguous.
func (m *model) needsSchema(object any, schema string) bool {
	return !m.visible(object) || schema != catalogSchema && !slices.Contains(m.chosen, schema)
}

// shortest writes the name of an object, with its schema if that is needed.
func (m *model) shortest(object any, schema, name string) string {
	if !m.needsSchema(object, schema) {
		return quote(name)
	}
	return qualified(schema, name)
}

func (m *model) relationName(r *relation) string { return m.shortest(r, r.space.Name, r.name) }

func (m *model) nameOf(alias *pgvalue.Type, oid int64) string {
	name := ""
	switch x := m.objects[oid]; alias {
	case pgvalue.Regclass:
		if r, is := x.(*relation); is {
			name = m.relationName(r)
		}
	case pgvalue.Regnamespace:
		if s, is := x.(*namespace); is {
			name = quote(s.Name)
		}
	case pgvalue.Regrole:
		if role, exists := m.roles()[oid]; exists {
			name = quote(role)
		}
	case pgvalue.Regtype:
		name = m.typeName(oid)
	default:
		if p, is := x.(*procedure); is {
			return m.shortest(p, p.space.Name, p.name)
		}
		name, _ = builtIn("pg_proc", "oid", oid)["proname"].(string)
	}
	return cmp.Or(name, choose(oid == 0, "-", fmt.Sprint(oid)))
}

// typeName writes a type without a modifier. It returns "" if there is none.
func (m *model) typeName(oid int64) string {
	if t := pgvalue.WithOID(uint32(oid)); t != nil {
		return t.SQL
	}
	switch x := m.objects[oid].(type) {
	case rowType:
		return m.relationName(x.relation)
	case *pgvalue.Type:
		return m.shortest(x, x.Schema, cmp.Or(x.Elem, x).Name) + choose(x.Elem != nil, "[]", "")
	}
	name, _ := builtIn("pg_type", "oid", oid)["typname"].(string)
	if element, is := strings.CutPrefix(name, "_"); is {
		return element + "[]"
	}
	return name
}

// formatType is format_type. The modifier may be NULL.
func (m *model) formatType(oid int64, modifier any) string {
	n, given := modifier.(int64)
	t := pgvalue.WithOID(uint32(oid))
	if t == nil || !given {
		return cmp.Or(m.typeName(oid), choose(oid == 0, "-", "???"))
	}
	return withModifier(t, int(n)).String()
}

// withModifier applies an atttypmod.
func withModifier(t *pgvalue.Type, n int) pgvalue.Sized {
	const header = 4 // PostgreSQL adds it to the modifiers of types with a varying size
	switch cmp.Or(t.Elem, t) {
	case pgvalue.Varchar, pgvalue.Bpchar:
		return pgvalue.Sized{Type: t, Limited: n > header, Size: n - header}
	case pgvalue.Numeric:
		return pgvalue.Sized{Type: t, Limited: n >= header, Size: (n - header) >> 16, Scale: (n - header) & 0xffff}
	case pgvalue.Time, pgvalue.Timestamp, pgvalue.TimestampTZ, pgvalue.Interval:
		return pgvalue.Sized{Type: t, Limited: n >= 0, Size: n & 0xffff}
	}
	return t.Plain()
}

const namePart = `\s*("(?:[^"]|"")+"|[^\s."][^\s.]*)\s*`

var dottedName = lazyregexp.New(`^(?:(?:` + namePart + `\.)?` + namePart + `\.)?` + namePart + `$`)

func unquote(name string) string {
	if strings.HasPrefix(name, `"`) {
		return strings.ReplaceAll(name[1:len(name)-1], `""`, `"`)
	}
	return aergosql.Fold(name)
}

var leadingIdentifier = lazyregexp.New(`^\s*("(?:[^"]|"")+"|[A-Za-z_[:^ascii:]][\w$[:^ascii:]]*)\s*(\.?)`)

func parseIdent(_ *model, a arguments) (any, error) {
	const maxParts = 1000
	var names []string
	for rest := a.text(0); len(names) < maxParts; {
		part := leadingIdentifier().FindStringSubmatch(rest)
		if part == nil || part[2] == "" && part[0] != rest && (len(a) == 1 || a.flag(1)) {
			return nil, pgvalue.Errorf("22023", "string is not a valid identifier: %.80q", a[0])
		} else if names, rest = append(names, unquote(part[1])), rest[len(part[0]):]; part[2] == "" {
			return pgvalue.ArrayOf(pgvalue.Text, cells(names))
		}
	}
	return nil, pgvalue.Unsupported("a name of more than %d parts", maxParts)
}

// splitName reads a name that may have a schema.
func (m *model) splitName(text string) (schema, name string, err error) {
	parts := slicesx.Map(dottedName().FindStringSubmatch(text), unquote)
	if len(parts) == 0 {
		return "", "", errNameSyntax
	} else if parts[1] != "" {
		if databases, err := m.host.Databases(); err != nil || databases[0] != parts[1] {
			return "", "", cmp.Or(err, pgvalue.Unsupported("a reference to another database"))
		}
	}
	return parts[2], parts[3], nil
}

var errNameSyntax = pgvalue.Errorf("42602", "invalid name syntax")

func errNoSchema(name string) error { return pgvalue.Errorf("3F000", "schema %q does not exist", name) }

func (m *model) lookup(alias *pgvalue.Type, text string) (int64, error) {
	if oid, err := strconv.ParseUint(text, 10, 32); err == nil || text == "-" {
		return int64(oid), nil
	} else if alias == pgvalue.Regtype {
		return m.lookupType(text)
	} else if alias == pgsql.Regprocedure {
		return m.lookupSignature(text)
	}
	switch schema, name, err := m.splitName(text); {
	case err != nil:
		return 0, err
	case schema != "" && (alias == pgvalue.Regrole || alias == pgvalue.Regnamespace):
		return 0, errNameSyntax
	case alias == pgvalue.Regrole:
		return m.role(name)
	case alias == pgvalue.Regnamespace:
		if s := m.space(name); s != nil {
			return s.oid, nil
		}
		return 0, errNoSchema(name)
	case schema != "" && m.space(schema) == nil:
		return 0, errNoSchema(schema)
	case alias == pgvalue.Regclass:
		if r := m.relation(schema, name); r != nil {
			return r.oid, nil
		}
		return 0, pgvalue.Errorf("42P01", "relation %q does not exist", strings.TrimPrefix(schema+"."+name, "."))
	default:
		return m.lookupFunction(schema, name)
	}
}

func (m *model) lookupFunction(schema, name string) (int64, error) {
	if p := m.procedure(schema, name); p != nil {
		return p.oid, nil
	} else if schema == "" || schema == catalogSchema {
		if r := builtIn("pg_proc", "proname", name); r != nil {
			return r["oid"].(int64), nil
		} else if _, exists := pgvalue.Functions(name); exists {
			return 0, pgvalue.Unsupported("the OID of the function %s", name)
		}
	}
	return 0, pgvalue.Errorf("42883", "function %q does not exist", name)
}

// lookupSignature finds a built-in function of pg_proc by a text such as array_in(cstring,oid,integer).
func (m *model) lookupSignature(text string) (int64, error) {
	function, params, _ := strings.Cut(text, "(")
	params, isClosed := strings.CutSuffix(strings.TrimSpace(params), ")")
	if !isClosed {
		return 0, pgvalue.Errorf("22P02", "expected a function with its types in parentheses: %.80q", text)
	}
	schema, name, err := m.splitName(strings.TrimSpace(function))
	if err != nil {
		return 0, err
	}
	var types []string
	for param := range strings.FieldsFuncSeq(params, func(r rune) bool { return r == ',' }) {
		oid, err := m.lookupType(param)
		if err != nil {
			return 0, err
		}
		types = append(types, strconv.FormatInt(oid, 10))
	}

	isBuiltIn := schema == "" || schema == catalogSchema
	for _, r := range system()["pg_proc"].rows {
		if isBuiltIn && r["proname"] == name && r["proargtypes"] == strings.Join(types, " ") {
			return r["oid"].(int64), nil
		}
	}
	return 0, pgvalue.Unsupported("the OID of the function %.80s", text)
}

func (m *model) lookupType(text string) (int64, error) {
	cast := parseExpression("NULL::" + text).GetTypeCast()
	if cast.GetArg().GetAConst() == nil {
		return 0, pgvalue.Errorf("42601", "invalid type name %q", text)
	}
	t, err := pgsql.TypeOf(m.host, cast.TypeName)
	if err == nil {
		return int64(t.OID), nil
	}
	if schema, name := pgsql.Qualified(cast.TypeName.Names); cast.TypeName.ArrayBounds == nil && cast.TypeName.Typmods == nil {
		if r := builtIn("pg_type", "typname", name); r != nil && (schema == "" || schema == catalogSchema) {
			return r["oid"].(int64), nil
		} else if r := m.relation(schema, name); r != nil && r.rowType != 0 {
			return r.rowType, nil
		}
	}
	return 0, err
}
