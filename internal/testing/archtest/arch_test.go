// Package archtest holds the rules of the architecture as tests: which package may
// import which, and what an exported signature may name.
package archtest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

const module = "github.com/aergo-git/aergo-git/"

// openToAll has the packages that every other one may import.
var openToAll = []string{
	"decimal", "internal/base/activity", "internal/base/ahead", "internal/base/atomicfile", "internal/base/fault", "internal/base/gcpace", "internal/base/gitignore",
	"internal/base/health", "internal/base/lazyregexp", "internal/base/membudget", "internal/base/memo",
	"internal/base/metadir", "internal/base/notify", "internal/base/opaque", "internal/base/personal", "internal/base/progress",
	"internal/base/slicesx", "internal/base/tempdir", "internal/base/unicode15",
}

// allowed lists, for each package, the packages of ours that it may import.
// Those of openToAll need no entry. A package that is not listed fails the test:
// a new package gets its rule here first.
var allowed = map[string]string{
	".":                                   "internal/tool/mergerules internal/engine/mergechoice internal/engine/plainrules internal/engine/sqltext internal/base/lockmode branch dd keys ledger ledger/proof merge objectstore repo request sqlcontract sqldriver sync internal/base/goarg internal/base/portable internal/base/sign internal/base/tracking internal/engine/aergosql internal/engine/importactions internal/engine/rowset internal/engine/sqlvalue internal/server/host/mergerequest internal/client internal/client/rejoin internal/server/host/hosting internal/base/txlock internal/tool/roles internal/tool/upgrade internal/base/timeformat ledger/audit",
	"internal/client":                     "dd keys merge sqlcontract internal/server/output/human branch ledger objectstore repo request sync internal/base/tracking internal/base/txlock internal/server/host/hosting",
	"internal/client/gitremote":           "branch dd files keys ledger ledger/audit ledger/change objectstore repo request sync internal/base/gitstore internal/base/wire",
	"internal/base/gitstore":              "internal/base/agefile internal/base/tracking internal/base/wire",
	"internal/client/rejoin":              "branch ledger merge objectstore repo request sqlcontract sync internal/base/wire internal/client internal/engine/sqltype internal/server/host/hosting internal/server/host/mergerequest internal/server/output/human",
	"internal/tool/upgrade":               "branch ledger objectstore repo sqlcontract internal/engine/sqltext internal/tool/roles",
	"internal/tool/roles":                 "branch request internal/base/sign internal/server/host/hosting internal/server/output/jsonview sqlcontract dd ledger objectstore repo",
	"decimal":                             "",
	"internal/base/gitignore":             "",
	"internal/base/metadir":               "",
	"internal/base/fault":                 "",
	"internal/base/lockmode":              "",
	"internal/base/timeformat":            "",
	"internal/testing/lockwait":           "",
	"internal/base/fairshare":             "",
	"internal/base/atomicfile":            "",
	"internal/base/gcpace":                "internal/base/memlimit",
	"internal/base/memlimit":              "",
	"internal/base/gcpace/delay":          "internal/base/gcpace",
	"internal/base/health":                "",
	"internal/base/membudget":             "internal/base/fairshare internal/base/memlimit",
	"internal/testing/drill":              "",
	"internal/base/activity":              "internal/base/fairshare",
	"internal/base/goarg":                 "",
	"internal/base/memo":                  "",
	"internal/base/opaque":                "",
	"internal/base/personal":              "",
	"internal/base/portable":              "",
	"internal/base/notify":                "",
	"internal/base/progress":              "",
	"internal/base/ahead":                 "",
	"internal/base/retry":                 "",
	"internal/base/slicesx":               "",
	"internal/base/tempdir":               "",
	"internal/base/lazyregexp":            "",
	"internal/base/unicode15":             "",
	"internal/testing/overload":           "",
	"internal/testing/mergeoracle":        "",
	"internal/testing/devices":            "",
	"internal/testing/proxytest":          "",
	"internal/testing/tally":              "",
	"internal/testing/seed":               "",
	"internal/testing/pgtest":             "internal/engine/sqlvalue internal/testing/tier",
	"internal/testing/tier":               "",
	"internal/base/wire":                  "",
	"internal/bft/simplex":                "",
	"internal/base/sign":                  "internal/base/wire",
	"objectstore":                         "internal/base/retry internal/base/wire objectstore/object",
	"internal/base/spread":                "objectstore/object",
	"files":                               "objectstore",
	"internal/base/agefile":               "",
	"objectstore/bucket":                  "objectstore internal/base/retry",
	"objectstore/storetest":               "objectstore internal/testing/tier",
	"internal/base/tracking":              "objectstore/object",
	"internal/base/prolly":                "objectstore/object internal/base/wire",
	"internal/engine/sqlite":              "internal/base/fairshare",
	"internal/engine/wasm":                "",
	"internal/engine/sqlvalue":            "",
	"internal/engine/affinity":            "",
	"internal/engine/rowproof":            "branch/header objectstore/object internal/base/prolly internal/base/wire internal/engine/affinity internal/engine/sqlvalue",
	"internal/engine/definitions":         "branch/header objectstore/object sqlcontract internal/base/wire internal/engine/rowproof",
	"internal/engine/blockrows":           "branch objectstore sqlcontract internal/base/wire internal/engine/rowset",
	"internal/engine/function":            "internal/engine/wasm",
	"internal/engine/sqltype":             "internal/engine/sqltext internal/engine/aergosql internal/engine/sqlvalue internal/engine/pgvalue internal/engine/sqlite",
	"internal/engine/aergosql":            "",
	"internal/engine/importactions":       "internal/engine/aergosql internal/engine/sqlvalue",
	"internal/engine/sqlfunc":             "internal/engine/sqlite",
	"internal/testing/oldledger":          "branch dd keys ledger objectstore repo sqlcontract internal/base/prolly internal/base/sign",
	"internal/testing/ledgertest":         "internal/base/sign",
	"branch":                              "objectstore internal/base/sign internal/base/wire branch/header",
	"dd":                                  "internal/bft/simplex internal/base/prolly objectstore/object internal/base/sign internal/base/wire",
	"internal/engine/evm":                 "internal/engine/wasm internal/base/wire",
	"internal/testing/evmtest":            "internal/engine/evm internal/base/wire",
	"internal/bft/lightclient":            "internal/bft/quorum internal/bft/simplex dd branch/header internal/base/prolly objectstore/object internal/base/sign internal/base/wire",
	"sqlcontract":                         "branch/header internal/base/goarg internal/engine/importactions sqlcontract/txformat internal/engine/rowproof internal/engine/evm internal/engine/function internal/engine/wasm internal/bft/lightclient internal/base/prolly objectstore internal/base/sign internal/engine/sqlfunc internal/engine/aergosql internal/engine/sqlite internal/base/wire internal/engine/sqltype internal/engine/sqlvalue internal/engine/plaindb internal/engine/rowset internal/engine/pgvalue internal/engine/sqltext internal/engine/affinity internal/engine/claims",
	"sqlcontract/txformat":                "internal/base/sign internal/base/wire objectstore/object",
	"merge":                               "internal/engine/plainrules merge/model internal/engine/cellmerge internal/engine/infer internal/engine/sqltype internal/engine/rowmigration internal/engine/blockrows internal/base/sign internal/engine/plainmerge internal/engine/affinity internal/engine/importactions internal/engine/rowset internal/engine/aergosql internal/engine/pgvalue internal/engine/sqltext internal/engine/sqlvalue sqlcontract branch internal/base/prolly objectstore internal/base/wire internal/engine/plaindb internal/engine/headers internal/engine/claims",
	"merge/model":                         "branch objectstore sqlcontract merge/internal/verdict",
	"internal/engine/cellmerge":           "internal/engine/sqlvalue",
	"internal/engine/plainmerge":          "internal/engine/claims internal/engine/rowset objectstore internal/engine/plainrules internal/engine/affinity internal/engine/cellmerge internal/engine/infer internal/engine/sqltype internal/engine/plaindb internal/engine/aergosql internal/engine/sqlite internal/engine/sqlvalue internal/base/prolly internal/base/wire",
	"internal/engine/plainrules":          "internal/base/timeformat internal/engine/aergosql internal/engine/affinity internal/engine/plaindb internal/engine/sqlite objectstore sqlcontract",
	"internal/engine/infer":               "internal/base/wire internal/engine/rowset internal/engine/aergosql internal/engine/plaindb internal/engine/sqlite internal/engine/sqltype",
	"internal/engine/rowmigration":        "internal/engine/aergosql internal/engine/sqltype internal/engine/sqlvalue objectstore sqlcontract",
	"states":                              "sqlcontract branch internal/base/prolly objectstore",
	"keys":                                "objectstore internal/base/sign",
	"ledger":                              "internal/bft/lightclient internal/engine/claims internal/engine/plainrules internal/engine/blockrows internal/engine/importactions internal/engine/plaindb internal/base/tracking states merge sqlcontract dd branch internal/base/prolly objectstore internal/base/sign internal/base/wire internal/engine/sqlvalue internal/engine/rowset internal/engine/rowproof",
	"internal/bft/quorum":                 "internal/bft/simplex dd branch/header objectstore/object internal/base/sign internal/base/wire",
	"internal/bft/validatorset":           "internal/bft/lightclient internal/bft/quorum internal/bft/simplex ledger dd branch objectstore internal/base/sign internal/base/wire",
	"ledger/audit":                        "internal/bft/quorum internal/engine/evm internal/bft/validatorset request ledger merge sqlcontract dd branch internal/base/prolly objectstore internal/base/sign internal/base/wire internal/engine/definitions",
	"internal/base/format0":               "dd",
	"ledger/proof":                        "internal/bft/quorum ledger/proof/short ledger/stamp ledger/stampbook internal/base/format0 internal/bft/lightclient files internal/bft/validatorset internal/bft/simplex ledger sqlcontract dd branch internal/base/prolly objectstore internal/base/sign internal/base/wire internal/engine/definitions internal/engine/rowproof branch/header objectstore/object sqlcontract/txformat",
	"ledger/proof/short":                  "ledger/proof/internal/check internal/engine/rowproof ledger/stamp objectstore/object",
	"ledger/history":                      "ledger sqlcontract dd branch internal/base/prolly objectstore internal/base/wire internal/engine/sqlvalue merge",
	"ledger/change":                       "internal/bft/simplex ledger/audit ledger sqlcontract dd branch internal/base/prolly objectstore internal/base/sign internal/base/wire internal/engine/sqlvalue",
	"sync":                                "dd branch objectstore internal/base/fairshare internal/base/sign internal/base/tracking internal/base/wire",
	"request":                             "ledger merge sqlcontract dd branch objectstore internal/base/fairshare internal/base/sign internal/base/wire internal/engine/claims",
	"internal/bft/directory":              "internal/bft/simplex internal/base/notify dd objectstore objectstore/object internal/base/wire",
	"internal/bft/validator":              "internal/bft/quorum internal/bft/validatorset internal/bft/simplex internal/engine/evm internal/base/fairshare internal/base/notify sync request ledger/audit ledger sqlcontract dd branch objectstore internal/base/wire",
	"internal/engine/mergechoice":         "internal/engine/plainrules objectstore request ledger merge sqlcontract",
	"repo":                                "merge/model internal/engine/sqltype internal/engine/plainrules internal/engine/mergechoice internal/engine/importactions internal/engine/rowmigration internal/engine/plainmerge internal/base/tracking internal/base/goarg internal/bft/directory internal/base/agefile internal/base/retry internal/bft/quorum internal/base/format0 files internal/bft/validator internal/engine/evm internal/bft/validatorset internal/base/notify internal/base/fairshare sync request ledger/change ledger/history ledger/proof ledger/audit ledger keys states merge sqlcontract dd branch internal/base/prolly objectstore internal/base/sign internal/engine/aergosql internal/base/wire internal/engine/sqlvalue internal/base/txlock internal/engine/plaindb internal/engine/rowset internal/engine/sqlite internal/engine/sqltext internal/engine/sqltype internal/engine/definitions internal/engine/claims",
	"aergofs":                             "repo request ledger files sqlcontract internal/engine/aergosql",
	"internal/tool/bridge":                "repo sync ledger/proof ledger sqlcontract objectstore internal/engine/definitions internal/bft/lightclient internal/bft/validatorset",
	"internal/tool/contracttest":          "internal/server/gateway/preview internal/bft/lightclient internal/base/prolly internal/base/sign internal/base/wire branch repo keys dd sqlcontract objectstore internal/engine/aergosql internal/engine/sqlvalue internal/engine/sqltext",
	"internal/tool/export":                "repo sqlcontract internal/server/output/jsonview internal/engine/aergosql internal/engine/sqlfunc internal/engine/sqlite internal/engine/sqlvalue internal/server/postgres/pgcopy internal/server/postgres/pgschema internal/server/postgres/pgsql internal/engine/pgvalue internal/engine/sqltype internal/engine/headers internal/server/output/xlsx",
	"internal/tool/market":                "sqlcontract objectstore internal/base/agefile keys",
	"internal/tool/migrate":               "repo ledger/audit ledger sqlcontract dd branch objectstore internal/base/prolly internal/base/sign internal/base/wire internal/engine/definitions",
	"internal/tool/webimport":             "internal/tool/importoption internal/tool/importer internal/tool/tablefile internal/server/web/webui internal/server/web/webui/edit internal/server/web/webui/signing internal/server/gateway internal/server/output/jsonview internal/server/output/human internal/base/fairshare repo sqlcontract objectstore",
	"internal/tool/importoption":          "",
	"internal/tool/csvfile":               "internal/tool/importoption",
	"internal/tool/tablefile":             "internal/tool/importoption internal/tool/csvfile internal/engine/aergosql internal/engine/sqlvalue",
	"internal/tool/githistory":            "",
	"internal/tool/tabletext":             "internal/engine/headers internal/tool/csvfile internal/tool/listkey internal/base/prolly internal/base/wire internal/engine/aergosql internal/engine/affinity internal/engine/plaindb internal/engine/rowset",
	"internal/tool/listkey":               "",
	"internal/tool/importer":              "internal/tool/importoption internal/tool/listkey internal/engine/claims internal/engine/importactions branch ledger ledger/history objectstore internal/base/wire internal/tool/tablefile internal/engine/sqlvalue internal/tool/csvfile repo sqlcontract internal/engine/aergosql internal/engine/sqlite internal/engine/sqlfunc internal/engine/sqltext internal/engine/pgvalue internal/server/postgres/pgschema internal/server/postgres/pgsql internal/engine/headers internal/engine/sqltype internal/server/output/jsonview internal/server/output/xlsx",
	"internal/server/sqlsession":          "internal/base/lockmode internal/base/txlock internal/base/wire repo sqlcontract objectstore internal/engine/aergosql internal/engine/sqltype internal/engine/sqlvalue ledger ledger/history internal/engine/plaindb internal/server/sqlsession/plainsql internal/engine/affinity internal/engine/sqltext",
	"sqldriver":                           "internal/base/lockmode internal/base/timeformat internal/base/goarg internal/server/sqlsession repo sqlcontract keys internal/engine/sqlvalue internal/engine/plaindb internal/engine/sqlite internal/server/sqlsession/plainsql objectstore internal/engine/affinity",
	"internal/server/output/jsonview":     "repo request ledger/proof ledger/audit ledger sqlcontract dd objectstore internal/engine/sqlvalue ledger/stamp ledger/history merge",
	"internal/server/hook/stdwebhook":     "",
	"internal/server/auth/sharedtoken":    "internal/server/auth/token keys dd objectstore internal/base/agefile internal/base/sign",
	"internal/server/auth/token":          "internal/base/lockmode keys objectstore internal/server/hook/stdwebhook",
	"internal/server/hook/hookchain":      "",
	"internal/server/hook":                "internal/server/hook/hookchain internal/server/hook/stdwebhook",
	"internal/testing/wasmtest":           "",
	"internal/server/gateway/preview":     "internal/engine/sqlvalue request repo ledger branch objectstore",
	"internal/server/gateway":             "dd internal/base/prolly internal/server/gateway/preview internal/server/auth/token internal/base/fairshare repo sync request ledger sqlcontract keys branch objectstore files ledger/proof",
	"internal/testing/ssotest":            "",
	"internal/server/auth/sso":            "internal/server/auth/token repo keys dd objectstore",
	"internal/server/postgres/pgwire":     "internal/engine/sqlvalue internal/engine/sqltype ledger/history internal/server/sqlsession internal/server/gateway internal/server/gateway/preview internal/server/auth/token internal/base/fairshare internal/server/output/jsonview internal/engine/sqlfunc internal/engine/aergosql internal/engine/sqlite repo request ledger sqlcontract keys branch objectstore internal/base/txlock internal/engine/plaindb internal/server/postgres/pgclient internal/server/postgres/pgsession",
	"internal/server/peers/gossip":        "sync objectstore internal/base/fairshare internal/base/sign internal/base/wire",
	"internal/server/control":             "internal/base/fairshare",
	"internal/server/web/httpapi":         "internal/server/review internal/server/host/mergerequest branch internal/engine/mergechoice internal/server/peers/election internal/server/hook/hookchain internal/server/gateway internal/bft/validatorset internal/server/gateway/preview internal/base/fairshare internal/server/output/jsonview repo sync request ledger/proof ledger sqlcontract keys dd objectstore internal/base/sign internal/engine/sqlvalue internal/base/portable",
	"internal/server/web/gitbridge":       "internal/base/gitstore internal/engine/rowset internal/server/gateway internal/base/fairshare internal/server/output/jsonview repo sync ledger sqlcontract keys dd branch internal/base/prolly objectstore internal/base/sign internal/base/wire internal/engine/sqlvalue",
	"internal/server/web/webui":           "internal/server/review internal/engine/mergechoice branch merge internal/engine/importactions internal/server/output/changelog internal/server/web/webui/rowedit internal/server/web/webui/browse internal/server/web/webui/edit internal/server/web/webui/signing internal/server/web/webui/chart internal/server/host/hosting internal/server/host/mergerequest internal/server/output/human internal/server/gateway internal/server/host/horde internal/bft/validatorset aergofs clients internal/server/auth/sso internal/base/fairshare internal/server/output/jsonview repo sync request ledger/history ledger/proof ledger sqlcontract keys objectstore internal/engine/aergosql internal/engine/sqlvalue dd internal/base/sign internal/engine/headers internal/server/output/xlsx",
	"internal/server/web/webui/browse":    "sqlcontract internal/engine/aergosql internal/engine/sqlvalue internal/engine/headers",
	"ledger/stamp":                        "branch/header objectstore/object internal/base/wire",
	"internal/server/web/webui/chart":     "internal/server/output/jsonview internal/engine/sqlvalue",
	"ledger/stampbook":                    "ledger/stamp ledger branch objectstore internal/base/prolly internal/base/wire",
	"internal/server/peers/election":      "repo request ledger keys dd objectstore internal/bft/quorum internal/bft/validatorset",
	"internal/server/peers/keepers":       "repo request ledger sync files sqlcontract keys dd branch objectstore internal/base/spread internal/base/notify internal/base/sign internal/base/wire",
	"internal/server/builtin":             "internal/base/portable",
	"internal/server/peers/witness":       "internal/server/builtin repo sync ledger/proof ledger/stampbook ledger/stamp ledger dd branch objectstore",
	"internal/testing/tsatest":            "",
	"clients":                             "",
	"internal/server/web/webdav":          "aergofs files branch internal/base/wire internal/server/gateway internal/base/fairshare internal/server/output/jsonview repo sync request ledger sqlcontract keys objectstore internal/base/portable",
	"internal/server/host/tenant":         "internal/base/notify internal/base/agefile internal/server/host/hosting internal/server/host/mergerequest internal/server/gateway repo sync keys dd branch objectstore objectstore/bucket internal/base/fairshare internal/base/sign internal/base/wire",
	"internal/server/host/backup":         "internal/server/host/tenant internal/server/hook repo keys objectstore",
	"internal/server/host/mergerequest":   "internal/server/builtin aergofs internal/server/output/human internal/server/output/jsonview repo request ledger/audit ledger/change ledger dd branch objectstore merge internal/base/wire",
	"internal/server/review":              "internal/server/gateway internal/server/host/mergerequest internal/server/output/human repo request ledger keys dd branch objectstore internal/base/wire internal/engine/sqlvalue",
	"internal/server/host/hosting":        "sqlcontract request branch internal/server/host/mergerequest internal/server/auth/token internal/server/output/human internal/server/output/jsonview repo sync ledger/change ledger keys dd objectstore internal/base/sign internal/base/wire",
	"internal/server/host/hostapi":        "internal/server/hook internal/server/hook/stdwebhook internal/server/output/human internal/server/host/mergerequest internal/server/host/tenant internal/server/host/hosting internal/server/gateway internal/server/auth/token internal/server/output/jsonview internal/base/fairshare repo request ledger sqlcontract sqlcontract/txformat sync keys dd objectstore internal/base/sign",
	"internal/server/host/horde":          "internal/server/host/tenant internal/server/hook internal/server/auth/token internal/base/sign repo sync ledger/change ledger sqlcontract keys dd branch objectstore",
	"internal/server/output/xlsx":         "internal/engine/sqlvalue",
	"internal/server/output/human":        "internal/engine/plaindb internal/server/output/jsonview ledger merge sqlcontract objectstore internal/engine/sqlvalue",
	"internal/server/daemon":              "internal/base/tracking *",
	"internal/server/auth/tlscert":        "",
	"server":                              "internal/cli internal/tool/webimport internal/tool/contracttest internal/server/daemon internal/server/hook repo internal/tool/tablefile",
	"internal/cli":                        "*",
	"internal/tool/templates":             "internal/base/sign sqlcontract",
	"internal/tool/sim":                   "internal/server/host/horde internal/server/host/tenant internal/tool/bridge internal/tool/templates repo sync keys objectstore",
	"internal/base/txlock":                "",
	"internal/base/filestamp":             "",
	"internal/engine/sqlitepage":          "internal/engine/sqlite",
	"internal/engine/plaindb":             "internal/engine/sqlitepage internal/base/prolly internal/base/wire internal/engine/aergosql internal/engine/rowset internal/engine/sqlite internal/engine/affinity internal/engine/claims",
	"internal/engine/claims":              "internal/base/wire internal/engine/rowset objectstore/object",
	"internal/engine/rowset":              "internal/base/wire",
	"internal/server/sqlsession/plainsql": "internal/base/txlock internal/engine/aergosql internal/engine/plaindb internal/engine/sqlite objectstore repo sqlcontract",
	"internal/tool/mergerules":            "internal/engine/plaindb internal/engine/plainrules objectstore repo",
	"internal/tool/workingcopy":           "internal/tool/csvfile internal/tool/githistory internal/tool/tabletext internal/engine/claims internal/engine/plainrules internal/base/filestamp internal/base/prolly internal/base/txlock internal/base/wire internal/engine/plaindb internal/engine/plainmerge internal/engine/rowset internal/engine/sqlite internal/server/output/human branch ledger merge objectstore repo request sqlcontract",
	"workcopy":                            "internal/engine/plainrules internal/tool/csvfile internal/tool/tabletext internal/tool/workingcopy objectstore repo sqlcontract",
	"tables":                              "internal/tool/export internal/tool/importer internal/tool/tablefile internal/tool/workingcopy branch ledger objectstore repo sqlcontract",
	"internal/engine/pgvalue":             "internal/engine/aergosql internal/engine/sqlite internal/engine/sqlvalue",
	"internal/engine/headers":             "internal/engine/aergosql internal/engine/sqltext",
	"internal/engine/sqltext":             "internal/engine/aergosql internal/engine/sqlvalue",
	"internal/server/postgres/advisory":   "internal/engine/pgvalue",
	"internal/server/postgres/pgcatalog":  "internal/engine/aergosql internal/engine/pgvalue internal/engine/sqlfunc internal/engine/sqlite internal/engine/sqltype internal/engine/sqlvalue internal/server/postgres/pgschema internal/server/postgres/pgsql sqlcontract",
	"internal/server/postgres/pgclient":   "internal/base/fairshare internal/engine/aergosql branch internal/base/txlock internal/engine/pgvalue internal/engine/sqlvalue internal/server/gateway internal/server/gateway/preview internal/server/sqlsession internal/server/auth/token keys ledger objectstore repo sqlcontract",
	"internal/server/postgres/pgcopy":     "internal/engine/pgvalue internal/server/postgres/pgsql",
	"internal/server/postgres/pgschema":   "internal/engine/aergosql internal/engine/pgvalue internal/engine/sqltext internal/engine/sqltype internal/engine/sqlvalue internal/server/postgres/pgclient internal/server/postgres/pgsql internal/server/sqlsession objectstore repo sqlcontract",
	"internal/server/postgres/pgsession":  "internal/base/fairshare branch internal/base/txlock internal/engine/aergosql internal/engine/pgvalue internal/engine/sqlite internal/engine/sqltype internal/engine/sqlvalue internal/server/postgres/advisory internal/server/postgres/pgcatalog internal/server/postgres/pgclient internal/server/postgres/pgcopy internal/server/postgres/pgschema internal/server/postgres/pgsetting internal/server/postgres/pgsql internal/server/postgres/pgsqlite internal/server/sqlsession ledger objectstore repo sqlcontract",
	"internal/server/postgres/pgsetting":  "internal/base/wire internal/engine/pgvalue internal/engine/sqltype internal/engine/sqlvalue internal/server/sqlsession",
	"internal/server/postgres/pgsql":      "internal/engine/aergosql internal/engine/pgvalue internal/engine/sqltype internal/engine/sqlvalue",
	"internal/server/postgres/pgsqlite":   "internal/engine/aergosql internal/engine/pgvalue internal/engine/sqltype internal/engine/sqlvalue internal/server/output/jsonview internal/server/postgres/pgclient internal/server/postgres/pgcopy internal/server/sqlsession",
	"branch/header":                       "internal/base/sign internal/base/wire objectstore/object",
	"objectstore/object":                  "internal/base/wire",
	"cmd/aergo-sim":                       "internal/tool/sim",
	"cmd/aergo-git":                       "internal/cli internal/base/gcpace/delay",
	"cmd/aergo":                           "internal/cli internal/base/gcpace/delay",
	"bench/verifier":                      "ledger/proof/short",
	"bench":                               "*",

	"internal/server/web/webui/rowedit": "internal/server/web/webui/browse internal/server/sqlsession repo sqlcontract objectstore internal/engine/aergosql internal/engine/sqlvalue",
	"internal/server/web/webui/edit":    "internal/server/review internal/engine/mergechoice internal/engine/plainrules merge internal/engine/aergosql internal/server/output/jsonview internal/server/web/webui/rowedit internal/server/web/webui/browse sqlcontract internal/server/web/webui/signing internal/server/gateway internal/server/output/human internal/server/host/mergerequest internal/server/gateway/preview aergofs files request repo ledger/change ledger dd branch objectstore internal/engine/sqlvalue internal/base/portable internal/engine/headers",
	"internal/server/web/webui/signing": "internal/server/gateway internal/server/output/jsonview internal/base/fairshare",

	"internal/server/output/changelog": "internal/server/builtin internal/server/host/mergerequest internal/server/output/human internal/server/peers/witness repo ledger/audit ledger/stampbook ledger merge sqlcontract branch objectstore internal/engine/importactions",
}

// positions has the positions of all parsed files.
var positions = token.NewFileSet()

// files returns the Go files of the module that are not tests, by their package's path inside the module. The tests share them.
func files(t *testing.T) map[string][]*ast.File {
	t.Helper()
	found, err := parsedModule()
	if err != nil {
		t.Fatal(err)
	}
	if len(found) < 5 {
		t.Fatalf("found %d packages only: this test reads the wrong tree", len(found))
	}
	return found
}

var parsedModule = sync.OnceValues(parseModule)

// parseModule reads the tree in this process: a test that shells out would be cached over changes.
func parseModule() (map[string][]*ast.File, error) {
	root, err := filepath.Abs("../../..")
	if err != nil {
		return nil, err
	}
	found := map[string][]*ast.File{}
	err = filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, _ := filepath.Rel(root, path)
		if d.IsDir() {
			if name := d.Name(); rel != "." && (strings.HasPrefix(name, ".") || name == "testdata") || rel == "examples" {
				return filepath.SkipDir
			}
			if _, err := os.Stat(filepath.Join(path, "go.mod")); err == nil && rel != "." { // a module of its own
				return filepath.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		src, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		f, err := parser.ParseFile(positions, path, src, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		dir := filepath.ToSlash(filepath.Dir(rel))
		found[dir] = append(found[dir], f)
		return nil
	})
	return found, err
}

func TestImportDirection(t *testing.T) {
	for pkg, list := range files(t) {
		owner, _, _ := strings.Cut(pkg, "/internal/") // the parts of a package may import what it may, and each other
		if strings.HasPrefix(pkg, "internal/cli/") {
			owner = "internal/cli"
		}
		rule, ok := allowed[owner]
		if !ok {
			t.Errorf("package %s has no import rule yet: add it to allowed", pkg)
			continue
		}
		may := map[string]bool{}
		for _, p := range append(strings.Fields(rule), openToAll...) {
			may[p] = true
		}
		for _, f := range list {
			for _, imp := range f.Imports {
				path, err := strconv.Unquote(imp.Path.Value)
				if err != nil {
					t.Fatal(err)
				}
				if path == "C" {
					t.Errorf("%s imports C: the binary is free of cgo", pkg)
				}
				if path == module+"internal/tool/sim" && pkg != "cmd/aergo-sim" && pkg != "bench" {
					t.Errorf("%s imports the simulator, which the command must not link", pkg)
				}
				if rest, ours := strings.CutPrefix(path, module); ours && !may["*"] && !may[rest] && !strings.HasPrefix(rest, owner+"/internal/") {
					t.Errorf("%s imports %s, which its rule does not allow", pkg, rest)
				}
			}
		}
	}
}

// TestCommandsArrangeNoExchangeOrReview holds that the steps which several entrances share have no second implementation in the command.
func TestCommandsArrangeNoExchangeOrReview(t *testing.T) {
	below := []string{"PushWork", "UpdateTeam", "MayMerge"}
	for pkg, list := range files(t) {
		if !strings.HasPrefix(pkg+"/", "internal/cli/") {
			continue
		}
		for _, f := range list {
			ast.Inspect(f, func(n ast.Node) bool {
				if used, ok := n.(*ast.SelectorExpr); ok && slices.Contains(below, used.Sel.Name) {
					t.Errorf("%s uses %s: call package client, roles or review instead", positions.Position(used.Pos()), used.Sel.Name)
				}
				return true
			})
		}
	}
}

// go-ethereum has another licence, so only the folder evm may need it.
func TestTheBinaryHasNoEthereum(t *testing.T) {
	data, err := os.ReadFile("../../../go.mod")
	if err != nil || strings.Contains(string(data), "ethereum") || strings.Contains(string(data), module+"evm") {
		t.Errorf("go.mod requires the EVM, or cannot be read: %v", err)
	}
}

// layers are the folders of internal, lowest first. The folder testing is for tests only.
var layers = []string{"base", "engine", "bft", "server", "client", "tool", "cli", "testing"}

// TestLayers holds that internal has only the folders of its layers, that no layer imports a higher one, and that the page for
// newcomers lists them in this order.
func TestLayers(t *testing.T) {
	layerOf := func(pkg string) int {
		rest, _ := strings.CutPrefix(pkg, "internal/")
		name, _, _ := strings.Cut(rest, "/")
		if rest == "server/daemon" { // it follows other replicas, so it is their client
			name = "client"
		}
		return slices.Index(layers, name)
	}
	entries, err := os.ReadDir("../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if !slices.Contains(layers, e.Name()) {
			t.Errorf("internal/%s is no layer", e.Name())
		}
	}
	for pkg, list := range files(t) {
		for _, f := range list {
			for _, imp := range f.Imports {
				to, _ := strings.CutPrefix(strings.Trim(imp.Path.Value, `"`), module)
				if strings.HasPrefix(pkg, "internal/") && strings.HasPrefix(to, "internal/") && layerOf(to) > layerOf(pkg) {
					t.Errorf("%s imports %s of a higher layer", pkg, to)
				}
			}
		}
	}
	page, err := os.ReadFile("../../../docs/ARCHITECTURE.md")
	if order := "(?s)`internal/" + strings.Join(layers, "`.*`internal/") + "`"; err != nil || !regexp.MustCompile(order).Match(page) {
		t.Errorf("docs/ARCHITECTURE.md does not list the layers %v: %v", layers, err)
	}
}

// TestErrorCodesAreNamed holds that only package fault spells an error code, so that a typing error does not compile.
func TestErrorCodesAreNamed(t *testing.T) {
	code := regexp.MustCompile(`^"AG\d+"$`)
	for pkg, list := range files(t) {
		for _, f := range list {
			ast.Inspect(f, func(n ast.Node) bool {
				if text, ok := n.(*ast.BasicLit); ok && code.MatchString(text.Value) && pkg != "internal/base/fault" {
					t.Errorf("%s spells the code %s: use its constant in package fault", pkg, text.Value)
				}
				return true
			})
		}
	}
}
