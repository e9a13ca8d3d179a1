package pgschema

import "github.com/sqlc-dev/oliphant/ast"

// extensionComments has the extensions that can be created, with the comments that a dump repeats for them.
var extensionComments = map[string]string{
	"plpgsql":   "PL/pgSQL procedural language",
	"pgcrypto":  "cryptographic functions",
	"uuid-ossp": "generate universally unique identifiers (UUIDs)",
}

// CreateExtension accepts plpgsql, which every database has, and the extensions that migrations create for their random UUIDs.
// It changes nothing, so it needs no transaction.
func CreateExtension(h Host, n *ast.CreateExtensionStmt) (err error) {
	defer catch(&err)
	d := &ddl{Host: h}
	refuseIf(extensionComments[n.Extname] == "", "the extension "+n.Extname)
	if n.Extname == "plpgsql" {
		d.skip(n.IfNotExists, errorf("42710", "extension %q already exists", n.Extname))
	} else {
		d.Notice("of the extension " + n.Extname + ", only the function for random UUIDs is supported, and it is built in")
	}
	return nil
}
