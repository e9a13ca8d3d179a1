package daemon

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"

	"github.com/BurntSushi/toml"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
)

// Settings are the permanent options of a repository, in .aergo/config.toml.
type Settings struct {
	Serve struct {
		Listen      string `toml:"listen" json:"listen"`
		Address     string `toml:"address" json:"address"`
		Certificate string `toml:"tls-cert" json:"tls-cert"`
		Key         string `toml:"tls-key" json:"tls-key"`
		SQL         string `toml:"sql" json:"sql"`
		Connections string `toml:"sql-connections" json:"sql-connections"`
		Memory      string `toml:"memory" json:"memory"`
		OwnerMemory string `toml:"owner-memory" json:"owner-memory"`
		Metrics     string `toml:"metrics" json:"metrics"`
		GossipKey   string `toml:"gossip-key" json:"gossip-key"`
		Join        string `toml:"join" json:"join"`
		Gossip      string `toml:"gossip" json:"gossip"`

		CallTimeout    string `toml:"call-timeout" json:"call-timeout"`
		RequestTimeout string `toml:"request-timeout" json:"request-timeout"`

		PrivateWebhooks string `toml:"private-webhooks" json:"private-webhooks"`
	} `toml:"serve" json:"serve"`
}

// Setting describes one option for users.
type Setting struct {
	Name  string // its name in the file and as a flag
	Value *string
	Usage string
}

// List are the settings of aergo serve, in the order of the file.
func (s *Settings) List() []Setting {
	return []Setting{
		{"listen", &s.Serve.Listen, "address to listen on for other machines; off: accept only commands from this machine"},
		{"address", &s.Serve.Address, "how others reach this server: HOST:PORT, or https://HOST of a proxy"},
		{"tls-cert", &s.Serve.Certificate, "certificate from a known authority, with its chain"},
		{"tls-key", &s.Serve.Key, "private key of tls-cert"},
		{"sql", &s.Serve.SQL, "address to listen on for psql, dashboards and other tools for PostgreSQL"},
		{"sql-connections", &s.Serve.Connections, "how many SQL connections the server accepts"},
		{"memory", &s.Serve.Memory, "memory budget for the work of all clients, such as 2GB"},
		{"owner-memory", &s.Serve.OwnerMemory, "the part of that budget that the ledgers of one owner may use"},
		{"call-timeout", &s.Serve.CallTimeout, "how long a client's call, transaction or migration may run, such as 10m"},
		{"request-timeout", &s.Serve.RequestTimeout, "how long a SQL statement may take for its next row, and a request or page for its response"},
		{"private-webhooks", &s.Serve.PrivateWebhooks, "on a host: receivers in private networks that webhooks may reach, as HOST:PORT,HOST"},
		{"metrics", &s.Serve.Metrics, "where Prometheus finds /metrics"},
		{"gossip-key", &s.Serve.GossipKey, "file of gossip keys; servers that share a key discover each other"},
		{"join", &s.Serve.Join, "servers to contact first for gossip: HOST,HOST"},
		{"gossip", &s.Serve.Gossip, "gossip address of this server: :PORT or HOST:PORT"},
	}
}

// privateReceivers returns the hosts of the setting private-webhooks.
func (s *Settings) privateReceivers() []string {
	return strings.Fields(strings.ReplaceAll(s.Serve.PrivateWebhooks, ",", " "))
}

// sqlConnections returns the limit of the SQL port, or 0 for its default.
func (s *Settings) sqlConnections() (int, error) {
	n, err := strconv.ParseUint(s.Serve.Connections, 10, 16)
	if s.Serve.Connections != "" && (err != nil || n == 0) {
		return 0, fault.New(fault.InvalidArgument, "aergo serve --sql-connections 500", "sql-connections is %q, and must be a number from 1 to 65535", s.Serve.Connections)
	}
	return int(n), nil
}

// SettingsFile returns the path of the settings of a repository or a host.
func SettingsFile(dir string) string { return metadir.Path(dir, "config.toml") }

// ReadSettings reads the file of a repository; without one all settings are empty.
func ReadSettings(dir string) (s Settings, err error) {
	return s, readConfig(SettingsFile(dir), "Correct the file in an editor, or delete it. If a newer version has written the file, use that version.", &s)
}

// readConfig reads a TOML file into a struct. A missing file changes nothing.
func readConfig(file, next string, into any) error {
	text, err := atomicfile.Read(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fault.New(fault.FileAccess, "", "the configuration cannot be read: %w", err)
	}
	return parseConfig(file, text, next, into)
}

func parseConfig(file string, text []byte, next string, into any) error {
	known, err := toml.NewDecoder(bytes.NewReader(text)).Decode(into)
	if err == nil && len(known.Undecoded()) > 0 {
		err = fmt.Errorf("there is no setting %s", known.Undecoded()[0])
	}
	if err != nil {
		return fault.New(fault.InvalidValue, next, "%s is not valid: %w", file, err)
	}
	return nil
}

// Text returns the file: each setting with its explanation, as a comment if it has no value.
func (s *Settings) Text() string {
	var b strings.Builder
	b.WriteString("[serve]\n")
	for _, x := range s.List() {
		mark := ""
		if *x.Value == "" {
			mark = "# "
		}
		value, _ := json.Marshal(*x.Value) // a JSON string is a valid TOML string
		fmt.Fprintf(&b, "# %s\n%s%s = %s\n", x.Usage, mark, x.Name, value)
	}
	return b.String()
}
