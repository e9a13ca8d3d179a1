package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gitignore"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
)

// HostSettings are in .aergo/config.toml of a host's folder.
type HostSettings struct {
	Server  Settings
	Tenants tenant.Settings
}

// hostConfig is the file of a new host.
const hostConfig = `# [accounts], [quota] and [deleted] take effect as soon as this file is saved, [serve] when the server starts again.

[accounts] # who may store ledgers here without an invitation, each in a folder with the account's name
# acme = "ag1..."

[quota] # what the ledgers of one owner may use together; 0: no limit
bytes = 10_000_000_000
ledgers = 100
requests = 60_000 # in a minute
cpu = 60 # seconds in a minute

[deleted] # how long an admin can bring a deleted ledger back with: aergo db restore
# keep-days = 30 # 0: a deletion is final

[store] # several hosts that have the same store serve the same ledgers; it counts when the server starts again
# address = "s3://bucket/ledgers"
# encrypt = false

[serve]
# listen = ":7070"
# address = "ledger.example.org:7070"
# tls-cert = ""
# tls-key = ""
# sql = ":5432"
# memory = "2GB" # for the work of all clients; by default half of what the process may use
# owner-memory = "500MB" # by default half of what the other owners leave
# call-timeout = "10s" # for a call, transaction or migration
# request-timeout = "30s" # for the next row of a SQL statement, a request or a page
# private-webhooks = "ci.example.internal:8080" # receivers that are not on the internet
# metrics = "localhost:7072"
# gossip-key = ""
# join = ""
# gossip = ""
`

// InitHost returns the settings of a host. It writes the file of a new host first.
func InitHost(root string) (HostSettings, error) { return initHost(root, hostConfig) }

// InitNode is InitHost for a node that offers a number of bytes.
func InitNode(root string, store int64) (HostSettings, error) {
	return initHost(root, fmt.Sprintf(nodeConfig, store))
}

func initHost(root, text string) (set HostSettings, err error) {
	if err := tenant.CheckRestored(root); err != nil {
		return set, err
	}
	file := SettingsFile(root)
	if err := gitignore.MakeFolder(filepath.Dir(file)); err != nil {
		return set, fault.New(fault.FileAccess, "", "the folder of the host cannot be made: %w", err)
	}
	if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
		if err := atomicfile.Replace(file, []byte(text), 0o600); err != nil {
			return set, fault.New(fault.FileAccess, "", "the configuration cannot be written: %w", err)
		}
	}
	return readHost(root)
}

// readHost reads the settings of a host.
func readHost(root string) (set HostSettings, err error) {
	file := SettingsFile(root)
	text, err := atomicfile.Read(file)
	if err != nil {
		return set, fault.New(fault.FileAccess, "", "the configuration cannot be read: %w", err)
	}
	type Tenants = tenant.Settings
	var tables struct {
		Settings
		Tenants
	}
	if err := parseConfig(file, text, "Correct the file.", &tables); err != nil {
		return set, err
	}
	set = HostSettings{tables.Settings, tables.Tenants}
	if err := set.Tenants.Check(); err != nil {
		return set, fmt.Errorf("%s: %w", file, err)
	}
	return set, nil
}

// nodeConfig is the file of a new node. Its quota is for what others push there.
const nodeConfig = `[quota] # what all ledgers of this node may use together; 0: no limit
bytes = %d
requests = 6000 # in a minute
cpu = 60 # seconds in a minute

[serve]
# listen = ":7070"
# address = "node.example.org:7070"
`
