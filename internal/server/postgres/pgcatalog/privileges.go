package pgcatalog

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
)

// privileges has the names for the letters of an aclitem.
var privileges = map[rune]string{'a': "INSERT", 'r': "SELECT", 'w': "UPDATE", 'd': "DELETE", 'D': "TRUNCATE", 'x': "REFERENCES", 't': "TRIGGER",
	'X': "EXECUTE", 'U': "USAGE", 'C': "CREATE", 'T': "TEMPORARY", 'c': "CONNECT"}

// The letters that the owner and that everybody has for a new object, by the kinds of acldefault.
var (
	ownerRights    = map[string]string{"r": "arwdDxt", "s": "rwU", "d": "CTc", "f": "X", "l": "U", "L": "rw", "n": "UC", "t": "C", "F": "U", "S": "U", "T": "U"}
	everyoneRights = map[string]string{"d": "Tc", "f": "X", "l": "U", "T": "U"}
)

func (l library) addPrivileges() {
	l.define("acldefault(char oid) _text", aclDefault)
	l.define("aclexplode(_text) grantor:oid grantee:oid privilege_type:text is_grantable:bool", aclExplode)
	for _, k := range []guarded{
		{"table", pgvalue.Regclass, "r", "awdDxt"}, {"any_column", pgvalue.Regclass, "r", "awx"}, {"column", pgvalue.Regclass, "r", "awx"}, {"sequence", pgvalue.Regclass, "r", "wU"},
		{"schema", pgvalue.Regnamespace, "U", "C"}, {"type", pgvalue.Regtype, "U", ""}, {"function", pgvalue.Regproc, "X", ""}, {"database", nil, "c", "CT"},
	} {
		signature := "has_" + k.name + "_privilege(%s text|oid " + choose(k.name == "column", "text|int2", "") + " text) bool"
		l.define(fmt.Sprintf(signature, "name|oid"), k.allows)
		l.define(fmt.Sprintf(signature, ""), asUser(k.allows))
	}
	l.define("pg_has_role(name|oid name|oid text) bool", hasRole)
	l.define("pg_has_role(name|oid text) bool", asUser(hasRole))
}

// asUser supplies the first argument of a function.
func asUser(fn function) function {
	return func(m *model, a arguments) (any, error) { return fn(m, append(arguments{m.host.User()}, a...)) }
}

// role returns the OID for the name or OID of a role, and 0 for everybody.
func (m *model) role(v any) (int64, error) {
	for oid, name := range m.roles() {
		if v == oid || v == name {
			return oid, nil
		}
	}
	if name, is := v.(string); is && name != "public" {
		return 0, pgvalue.Errorf("42704", "role %q does not exist", name)
	}
	return 0, nil
}

// hasRole makes each role a member of the owner, because clients list only the objects of such roles.
func hasRole(m *model, a arguments) (any, error) {
	member, err := m.role(a[0])
	if err != nil {
		return nil, err
	}
	group, err := m.role(a[1])
	return member != 0 && group != 0, err
}

// guarded is a kind of object with the letters of its privileges.
type guarded struct {
	name        string
	alias       *pgvalue.Type // nil for a database
	read, write string
}

// allows takes a role, an object, perhaps a column, and privileges of which one must be held.
func (k guarded) allows(m *model, a arguments) (any, error) {
	role, err := m.role(a[0])
	if err != nil {
		return nil, err
	}
	schema, err := k.schemaOf(m, a[1:len(a)-1])
	if err != nil || schema == "" {
		return nil, err
	}
	held := false
	for wanted := range strings.SplitSeq(strings.ToUpper(a.text(len(a)-1)), ",") {
		wanted, grant := strings.CutSuffix(strings.TrimSpace(wanted), " WITH GRANT OPTION")
		is := func(code rune) bool { return privileges[code] == wanted || code == 'T' && wanted == "TEMP" }
		if !strings.ContainsFunc(k.read+k.write, is) {
			return nil, pgvalue.Errorf("22023", "unrecognized privilege type: %q", wanted)
		} else if m.roles()[role] != m.host.User() {
			held = role == ownerOID
		} else if !grant && !held {
			held = strings.ContainsFunc(k.read, is) || schema != catalogSchema && schema != informationSchema && m.host.MayWrite(schema) == nil
		}
	}
	return held, nil
}

// schemaOf returns the schema whose rights apply to an object or its column, or "" for an unknown OID.
func (k guarded) schemaOf(m *model, a arguments) (_ string, err error) {
	oid := a.number(0)
	switch name, named := a[0].(string); {
	case !named:
	case k.alias == nil:
		if all, err := m.host.Databases(); err != nil {
			return "", err
		} else if !slices.Contains(all, name) {
			return "", pgvalue.Errorf("3D000", "database %q does not exist", name)
		}
	case k.alias == pgvalue.Regnamespace:
		oid, err = m.lookup(k.alias, quote(name))
	case k.alias == pgvalue.Regproc:
		oid, err = m.lookup(k.alias, strings.Split(name, "(")[0])
	default:
		oid, err = m.lookup(k.alias, name)
	}
	switch x := m.objects[oid].(type) {
	case *namespace:
		return x.Name, nil
	case *relation:
		if column := a.text(1); column != "" && x.number(column) == 0 {
			return "", errNoColumn(x, column)
		}
		return choose(a.number(1) > int64(len(x.columns)), "", x.space.Name), nil
	}
	return choose(k.alias == pgvalue.Regclass || k.alias == pgvalue.Regnamespace, "", catalogSchema), err
}

func aclDefault(m *model, a arguments) (any, error) {
	role := quote(m.roles()[a.number(1)])
	var items []string
	if letters := everyoneRights[a.text(0)]; letters != "" {
		items = append(items, "="+letters+"/"+role)
	}
	if letters := ownerRights[a.text(0)]; letters != "" {
		items = append(items, role+"="+letters+"/"+role)
	}
	return textArray(items), nil
}

func aclExplode(m *model, a arguments) (any, error) {
	roles := m.roles()
	oid := func(name string) int64 {
		return slicesx.Find(slices.Collect(maps.Keys(roles)), func(oid int64) bool { return quote(roles[oid]) == name })
	}
	return eachElement(pgvalue.Text.Array, a.text(0), func(_ int, item any) (rows [][]any) {
		grantee, rest, _ := strings.Cut(fmt.Sprint(item), "=")
		letters, grantor, _ := strings.Cut(rest, "/")
		for _, code := range letters[:min(len(letters), len(privileges))] {
			rows = append(rows, []any{oid(grantor), oid(grantee), privileges[code], false})
		}
		return rows
	})
}
