package sso

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// people is a company in a real LDAP server. Dora is disabled, and Eve calls herself everybody.
const people = `
include %[1]s/core.schema
include %[1]s/cosine.schema
include %[1]s/nis.schema
include %[1]s/inetorgperson.schema
include %[2]s/msuser.schema
pidfile %[2]s/pid
database ldif
directory %[2]s/data
suffix dc=example,dc=org
rootdn cn=root,dc=example,dc=org
rootpw root
access to attrs=userPassword by anonymous auth by * none
access to dn.subtree="ou=people,dc=example,dc=org" by dn.exact="cn=narrow,dc=example,dc=org" read by * break
access to dn.subtree="ou=groups,dc=example,dc=org" by dn.exact="cn=narrow,dc=example,dc=org" read by * break
access to * by dn.exact="cn=reader,dc=example,dc=org" read by anonymous auth by * none
`

// slapd starts a server with an empty company, which listens at a loopback address without encryption.
func slapd(t *testing.T) (url string, admin *ldap.Conn) {
	t.Helper()
	tier.Needs(t)
	program, err := exec.LookPath("slapd")
	schema := ""
	for _, dir := range []string{"/etc/ldap/schema", filepath.Join(filepath.Dir(program), "../etc/openldap/schema"), "/etc/openldap/schema"} {
		if _, e := os.Stat(dir + "/msuser.schema"); e == nil && schema == "" {
			schema = dir
		}
	}
	if err != nil || schema == "" {
		if os.Getenv("AERGO_REQUIRE_ALL_JUDGES") != "" {
			t.Fatal("this machine does not have slapd with its schemas")
		}
		t.Skip("NOT JUDGED: slapd is not installed. This runs where it is, and make judges fails without it")
	}
	dir := t.TempDir()
	if err := os.Mkdir(dir+"/data", 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(dir+"/conf", fmt.Appendf(nil, people, schema, dir), 0o600); err != nil {
		t.Fatal(err)
	}
	// OpenLDAP's copy of Active Directory's schema lacks the rule by which names are searched.
	microsoft, err := os.ReadFile(schema + "/msuser.schema")
	if err == nil {
		names := regexp.MustCompile(`NAME '(userPrincipalName|sAMAccountName)'(\s+EQUALITY \w+)?`)
		err = os.WriteFile(dir+"/msuser.schema", names.ReplaceAll(microsoft, []byte("NAME '$1' EQUALITY caseIgnoreMatch")), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "localhost:0")
	if err != nil {
		t.Fatal(err)
	}
	port := l.Addr().(*net.TCPAddr).Port
	_ = l.Close()
	url = fmt.Sprintf("ldap://127.0.0.1:%d", port)
	c := exec.Command(program, "-f", dir+"/conf", "-h", url, "-d", "0")
	c.Stderr = os.Stderr
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Process.Kill(); _ = c.Wait() })
	for range 100 {
		if admin, err = ldap.DialURL(url); err == nil {
			break
		}
		time.Sleep(50 * time.Millisecond)
	}
	if err == nil {
		err = admin.Bind("cn=root,dc=example,dc=org", "root")
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = admin.Close() })
	return url, admin
}

// TestJudges asks OpenLDAP who people are.
func TestJudges(t *testing.T) {
	url, admin := slapd(t)
	add := func(dn string, attributes ...string) {
		t.Helper()
		r := ldap.NewAddRequest(dn+"dc=example,dc=org", nil)
		all := map[string][]string{}
		for _, a := range attributes {
			name, value, _ := strings.Cut(a, "=")
			all[name] = append(all[name], value)
		}
		for name, values := range all {
			r.Attribute(name, values)
		}
		if err := admin.Add(r); err != nil {
			t.Fatal(err)
		}
	}
	change := func(dn, name string, values ...string) {
		t.Helper()
		r := ldap.NewModifyRequest(dn+"dc=example,dc=org", nil)
		r.Replace(name, values)
		if err := admin.Modify(r); err != nil {
			t.Fatal(err)
		}
	}
	person := func(uid string, more ...string) {
		add("uid="+uid+",ou=people,", append(more, "objectClass=inetOrgPerson", "cn="+uid, "sn=x", "userPassword=secret of "+uid)...)
	}
	add("", "objectClass=dcObject", "objectClass=organization", "o=Example")
	add("cn=reader,", "objectClass=person", "sn=x", "userPassword=reader")
	add("ou=people,", "objectClass=organizationalUnit")
	add("ou=groups,", "objectClass=organizationalUnit")
	add("ou=hers,ou=groups,", "objectClass=organizationalUnit")
	person("chris")
	person("dora", "objectClass=extensibleObject", "sAMAccountName=dora", "userAccountControl=514")
	person("eve*)(uid=chris")
	add("cn=sales,ou=groups,", "objectClass=groupOfNames", "member=uid=chris,ou=people,dc=example,dc=org", "member=uid=dora,ou=people,dc=example,dc=org")
	add("cn=legal,ou=groups,", "objectClass=posixGroup", "gidNumber=1", "memberUid=chris")
	add("cn=audit,ou=hers,ou=groups,", "objectClass=groupOfNames", "member=uid=chris,ou=people,dc=example,dc=org") // whoever may make groups somewhere gets no rights by that

	o := open(t)
	secret := filepath.Join(t.TempDir(), "secret")
	o.must(os.WriteFile(secret, []byte("reader\n"), 0o600))
	c := Config{LDAP: url, Reader: "cn=reader,dc=example,dc=org", People: "ou=people,dc=example,dc=org", Groups: "ou=groups,dc=example,dc=org", Secret: secret, Rights: o.Config.Rights}
	o.starts(c, o.Dir, o.Repository)
	if step, err := o.Begin(ctx, public("laptop"), true); err != nil || !step.Password {
		t.Errorf("he is told %+v %v", step, err)
	}
	for _, a := range []Response{
		{User: "chris", Password: "wrong"}, {User: "chris"}, {}, {Password: "reader"}, {User: "nobody", Password: "x"}, {User: "*", Password: "secret of chris"}, {User: "chris)(objectClass=*", Password: "secret of chris"},
		{User: "dora", Password: "secret of dora"}, {User: "reader", Password: "reader"}, {User: "uid=chris,ou=people,dc=example,dc=org", Password: "secret of chris"},
		{User: "eve*)(uid=chris", Password: "secret of chris"}, {User: "eve*)(uid=chris", Password: "secret of eve*)(uid=chris"}, // who she is, but in no group
	} {
		_, err := o.End(ctx, public("mallory"), a)
		o.refused("AG0807", err)
	}
	w, err := o.End(ctx, public("laptop"), Response{User: "Chris", Password: "secret of chris"})
	o.must(err)
	if w.Name != "chris" {
		t.Errorf("welcome %+v", w)
	}
	o.wants("laptop", "reader on eu/books", "writer on eu/*")

	again := func(roles ...string) {
		t.Helper()
		before := o.blocks()
		was := strings.Join(o.has("laptop"), ", ")
		o.must(o.SyncRoles(ctx))
		o.wants("laptop", roles...)
		if made := o.blocks() - before; made > 1 || (made == 0) != (was == strings.Join(roles, ", ")) {
			t.Errorf("%d blocks", made)
		}
	}
	again("reader on eu/books", "writer on eu/*")
	o.must(admin.Del(ldap.NewDelRequest("cn=legal,ou=groups,dc=example,dc=org", nil)))
	again("writer on eu/*")
	o.must(admin.ModifyDN(ldap.NewModifyDNRequest("uid=chris,ou=people,dc=example,dc=org", "uid=chris.meyer", true, "")))
	again() // the group still has the old name
	change("cn=sales,ou=groups,", "member", "uid=chris.meyer,ou=people,dc=example,dc=org")
	again("writer on eu/*")

	// Somebody else gets the user name that he had. He is not Chris.
	person("chris")
	change("cn=sales,ou=groups,", "member", "uid=chris.meyer,ou=people,dc=example,dc=org", "uid=chris,ou=people,dc=example,dc=org")
	_, err = o.End(ctx, public("laptop"), Response{User: "chris", Password: "secret of chris"})
	o.refused("AG0807", err)
	w, err = o.End(ctx, public("tablet"), Response{User: "chris", Password: "secret of chris"})
	o.must(err)
	if w.Name != "chris-2" {
		t.Errorf("welcome %+v", w)
	}

	// A directory that refuses to tell the groups revokes, until it tells them again.
	refusal := func(broken Config) {
		t.Helper()
		o.starts(broken, o.Dir, o.Repository)
		o.refused("AG0572", o.SyncRoles(ctx))
		o.wants("laptop")
		change("cn=reader,", "userPassword", "reader")
		o.starts(c, o.Dir, o.Repository)
		o.must(o.SyncRoles(ctx))
		o.wants("laptop", "writer on eu/*")
	}
	// A directory that cannot be reached revokes nothing yet.
	trouble := func(c Config) {
		t.Helper()
		o.starts(c, o.Dir, o.Repository)
		if err := o.SyncRoles(ctx); err == nil {
			t.Error("nobody hears of it")
		}
		o.wants("laptop", "writer on eu/*")
	}
	change("cn=reader,", "userPassword", "changed")
	refusal(c)
	add("cn=blind,", "objectClass=person", "sn=x", "userPassword=reader")
	blind := c
	blind.Reader = "cn=blind,dc=example,dc=org"
	refusal(blind)
	remote := c
	remote.LDAP = strings.Replace(url, "127.0.0.1", "LOCALHOST", 1) // isLoopback does not know this name, so StartTLS is required
	trouble(remote)
	elsewhere := c
	elsewhere.Groups = "ou=missing,dc=example,dc=org"
	refusal(elsewhere)
	encrypted := c
	encrypted.LDAP = strings.Replace(url, "ldap://", "ldaps://", 1)
	trouble(encrypted)

	o.starts(c, o.Dir, o.Repository)
	change("uid=chris.meyer,ou=people,", "objectClass", "inetOrgPerson", "extensibleObject")
	change("uid=chris.meyer,ou=people,", "userAccountControl", "514")
	again()
	change("uid=chris.meyer,ou=people,", "userAccountControl", "512")
	change("uid=chris.meyer,ou=people,", "accountExpires", "9223372036854775807")
	again("writer on eu/*")
	change("uid=chris.meyer,ou=people,", "accountExpires", "133485408000000000") // in 2024
	again()
	change("uid=chris.meyer,ou=people,", "accountExpires", "0")
	again("writer on eu/*")
	o.must(admin.Del(ldap.NewDelRequest("uid=chris.meyer,ou=people,dc=example,dc=org", nil)))
	again()
	o.wants("tablet", "writer on eu/*")

	// The last member leaves the only group.
	o.must(admin.Del(ldap.NewDelRequest("cn=sales,ou=groups,dc=example,dc=org", nil)))
	add("cn=sales,ou=groups,", "objectClass=posixGroup", "gidNumber=2", "memberUid=chris")
	again()
	o.wants("tablet", "writer on eu/*")
	change("cn=sales,ou=groups,", "memberUid")
	o.must(o.SyncRoles(ctx))
	o.wants("tablet")

	// Fay's team is in a region, which is in Legal. The team and the region also contain each other.
	const suffix = ",dc=example,dc=org"
	person("fay", "mail=fay.li@example.org", "mail=office@example.org", "objectClass=extensibleObject", "userPrincipalName=fli@corp.example")
	person("gus", "mail=office@example.org", "mail=fli@corp.example", "mail=fay")
	add("ou=teams,", "objectClass=organizationalUnit")
	add("cn=team (north),ou=teams,", "objectClass=groupOfNames", "member=uid=fay,ou=people"+suffix, "member=cn=region,ou=hers,ou=groups"+suffix)
	add("cn=region,ou=hers,ou=groups,", "objectClass=groupOfUniqueNames", "uniqueMember=cn=team (north),ou=teams"+suffix)
	add("cn=Legal,ou=groups,", "objectClass=groupOfNames", "member=CN=Region,ou=hers,ou=groups"+suffix)
	for _, name := range []string{"FAY", "Fay.Li@example.org", "fli@corp.example"} {
		if w, err := o.End(ctx, public("phone"), Response{User: name, Password: "secret of fay"}); err != nil || w.Name != "fay" {
			t.Errorf("%s is %+v: %v", name, w, err)
		}
	}
	o.wants("phone", "reader on eu/books")
	if _, err := o.End(ctx, public("phone"), Response{User: "office@example.org", Password: "secret of fay"}); err == nil {
		t.Error("an address of two people names one of them")
	}
	change("cn=region,ou=hers,ou=groups,", "uniqueMember", "uid=gus,ou=people"+suffix)
	o.must(o.SyncRoles(ctx))
	o.wants("phone")

	// A reader that may search only people and groups finds the nested groups there.
	add("cn=narrow,", "objectClass=person", "sn=x", "userPassword=reader")
	change("cn=region,ou=hers,ou=groups,", "uniqueMember", "uid=fay,ou=people"+suffix)
	c.Reader, c.Rights = "cn=narrow"+suffix, map[string]string{"LEGAL": "reader on eu/books"}
	o.starts(c, o.Dir, o.Repository)
	o.must(o.SyncRoles(ctx))
	o.wants("phone", "reader on eu/books")
	change("uid=fay,ou=people,", "shadowExpire", "19000")
	o.must(o.SyncRoles(ctx))
	o.wants("phone")
}
