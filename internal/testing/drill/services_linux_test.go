package drill

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
)

// startMinIO starts MinIO with the bucket drill. Only this secret is valid, and the file new-credentials has it.
func (s *site) startMinIO(secret string) (kill func()) {
	s.write("new-credentials", "[default]\naws_access_key_id = drill\naws_secret_access_key = %s\n", secret)
	s.run("", "mkdir -p minio/drill")
	return s.start("minio", "", "env MINIO_UPDATE=off MINIO_CALLHOME_ENABLE=off MINIO_BROWSER=off MINIO_ROOT_USER=drill MINIO_ROOT_PASSWORD="+secret+
		" minio server --quiet --address "+s.at("minio")+" minio")
}

const people = `dn: o=example
objectClass: organization

dn: uid=chris,o=example
objectClass: inetOrgPerson
cn: Chris
sn: Meyer
userPassword: sesame

dn: cn=audit,o=example
objectClass: groupOfNames
member: uid=chris,o=example
`

// startLDAP starts OpenLDAP. Only this password lets a server read it, and the file new-password has it.
func (s *site) startLDAP(password string) (kill func()) {
	s.write("new-password", "%s\n", password)
	s.write("people.ldif", people)
	s.write("slapd.conf", `include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
database ldif
directory %s
suffix o=example
rootdn cn=reader,o=example
rootpw %s
`, s.path("ldap"), password)
	s.run("", "[ -d ldap ] || { mkdir ldap; slapadd -f slapd.conf -l people.ldif; }")
	return s.start("slapd", "", "slapd -d 0 -f slapd.conf -h ldap://"+s.at("slapd"))
}

// startNginx puts the manual's block before each validator.
func (s *site) startNginx() {
	s.run("", "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout privkey.pem -out fullchain.pem -subj /CN=drill -addext subjectAltName=IP:127.0.0.1")
	block, servers := matches(s.T, "(?s)```nginx\n(.*?)```", read(s.T, root+"docs/how-to/serve-a-ledger.md"))[0], ""
	for _, name := range validators {
		servers += strings.NewReplacer("listen 443", "listen "+s.at("nginx-"+name), "127.0.0.1:7070", s.at(name)).Replace(block)
	}
	s.write("nginx.conf", "daemon off; master_process off; pid nginx.pid; events {}\nhttp { access_log off; client_body_temp_path bodies;\n%s}", servers)
	s.start("nginx-"+validators[0], "", "nginx -e stderr -p . -c nginx.conf")
}

// startPrometheus scrapes each validator, as the instance with its name.
func (s *site) startPrometheus() {
	file, err := filepath.Abs(rules)
	s.check(err)
	targets := ""
	for _, name := range validators {
		targets += fmt.Sprintf("{targets: [%q], labels: {instance: %s}},", s.at("metrics-"+name), name)
	}
	s.write("prometheus.yml", "rule_files: [%q]\nscrape_configs: [{job_name: aergo, scrape_interval: 5s, static_configs: [%s]}]\n", file, targets)
	s.start("prometheus", "", "prometheus --config.file prometheus.yml --storage.tsdb.path series --web.listen-address "+s.at("prometheus"))
}

// finds returns a function that reports whether a query of Prometheus has a result.
func (s *site) finds(query string) func() bool {
	return func() bool {
		response, err := http.Get("http://" + s.at("prometheus") + "/api/v1/query?query=" + url.QueryEscape(query))
		s.check(err)
		defer response.Body.Close()
		var answer struct{ Data struct{ Result []any } }
		return json.NewDecoder(response.Body).Decode(&answer) == nil && len(answer.Data.Result) > 0
	}
}
