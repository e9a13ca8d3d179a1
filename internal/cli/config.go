package cli

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"github.com/BurntSushi/toml"
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/repo"
)

// settings are the permanent options of a repository, in .aergo/config.toml.
type settings struct {
	Serve struct {
		Listen      string `toml:"listen" json:"listen"`
		Address     string `toml:"address" json:"address"`
		Certificate string `toml:"tls-cert" json:"tls-cert"`
		Key         string `toml:"tls-key" json:"tls-key"`
		SQL         string `toml:"sql" json:"sql"`
		Metrics     string `toml:"metrics" json:"metrics"`
		GossipKey   string `toml:"gossip-key" json:"gossip-key"`
		Join        string `toml:"join" json:"join"`
		Gossip      string `toml:"gossip" json:"gossip"`
	} `toml:"serve" json:"serve"`
}

// setting describes one option for users.
type setting struct {
	name  string // its name in the file and as a flag
	value *string
	usage string
}

// list are the settings of aergo serve, in the order of the file.
func (s *settings) list() []setting {
	return []setting{
		{"listen", &s.Serve.Listen, "where to answer other machines; off: only commands of this machine"},
		{"address", &s.Serve.Address, "how others reach this server: HOST:PORT, or https://HOST of a proxy"},
		{"tls-cert", &s.Serve.Certificate, "certificate from a known authority, with its chain"},
		{"tls-key", &s.Serve.Key, "private key of tls-cert"},
		{"sql", &s.Serve.SQL, "where to answer psql, dashboards and other tools for PostgreSQL"},
		{"metrics", &s.Serve.Metrics, "where Prometheus finds /metrics"},
		{"gossip-key", &s.Serve.GossipKey, "your machines with the same keys in this file find each other"},
		{"join", &s.Serve.Join, "some of these machines: HOST,HOST"},
		{"gossip", &s.Serve.Gossip, "how these machines reach this one: :PORT or HOST:PORT"},
	}
}

const configFile = "config.toml"

// readSettings reads the file of a repository; without one all settings are empty.
func readSettings(dir string) (s settings, err error) {
	return s, readConfig(metadir.Path(dir, configFile), "Correct the file in an editor, or delete it. If a newer version has written the file, use that version.", &s)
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

// given overrides the settings with the values of flags.
func (a *app) given(s *settings) {
	for _, x := range s.list() {
		if a.cmd.IsSet(x.name) {
			a.put(x, cmp.Or(strings.Join(a.cmd.StringSlice(x.name), ","), a.cmd.String(x.name)))
		}
	}
	s.Serve.Listen = cmp.Or(s.Serve.Listen, ":7070")
}

// put changes a setting. File names are made absolute, so that they work from any folder.
func (a *app) put(x setting, value string) {
	if file := strings.HasPrefix(x.name, "tls-") || x.name == "gossip-key"; file && value != "" {
		if path, err := filepath.Abs(a.path(value)); err == nil {
			value = path
		}
	}
	*x.value = value
}

func (a *app) configCommand() *ucli.Command {
	return &ucli.Command{
		Name: "config", Usage: "show or change the settings of this repository", ArgsUsage: "[NAME [VALUE]]", Category: "care",
		Description: "Prints the settings as TOML, or the one named NAME, such as serve.listen. With VALUE it changes the\n" +
			"setting; '' removes it. They are in .aergo/config.toml. A flag of a command takes precedence.",
		Action: a.config,
	}
}

func (a *app) config(c *ucli.Context) error {
	dir, err := repo.Find(a.repoDir())
	if err != nil {
		return err
	}
	s, err := readSettings(dir)
	if err != nil {
		return err
	}
	if c.NArg() == 0 {
		if a.JSON {
			return a.emit(s)
		}
		_, err := a.Out.WriteString(s.text())
		return err
	}
	var names []string
	for _, x := range s.list() {
		name := "serve." + x.name
		names = append(names, name)
		if name != c.Args().First() {
			continue
		}
		if c.NArg() == 1 {
			a.Say("%s", human.Clean(*x.value))
			return nil
		}
		a.put(x, c.Args().Get(1))
		if !utf8.ValidString(*x.value) {
			return fault.New(fault.InvalidArgument, "", "the value %q is not UTF-8, so the configuration cannot store it", *x.value)
		}
		if err := atomicfile.Replace(metadir.Path(dir, configFile), []byte(s.text()), 0o644); err != nil {
			return fault.New(fault.FileAccess, "", "the configuration cannot be written: %w", err)
		}
		a.Done("%s is set. It counts when aergo serve starts again.", name)
		return nil
	}
	return fault.New(fault.InvalidArgument, suggest.JoinHints(suggest.DidYouMean(c.Args().First(), names), "aergo config"), "there is no setting %q", c.Args().First())
}

// text returns the file: each setting with its explanation, as a comment if it has no value.
func (s *settings) text() string {
	var b strings.Builder
	b.WriteString("[serve]\n")
	for _, x := range s.list() {
		mark := ""
		if *x.value == "" {
			mark = "# "
		}
		value, _ := json.Marshal(*x.value) // a JSON string is a valid TOML string
		fmt.Fprintf(&b, "# %s\n%s%s = %s\n", x.usage, mark, x.name, value)
	}
	return b.String()
}

// unit prints a systemd unit for aergo serve as it was called.
func (a *app) unit(flag, dir string, s settings) error {
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("looking for this program: %w", err)
	}
	if _, err := repo.MachineKey(dir); err != nil { // the unit has no write access to the key folder
		return err
	}
	command := []string{program, "serve", flag, dir}
	for _, x := range s.list() {
		if a.cmd.IsSet(x.name) {
			command = append(command, "--"+x.name, *x.value)
		}
	}
	for i, word := range command {
		// systemd reads quotes and backslashes like C, and has its own meaning of % and $
		quoted, _ := json.Marshal(word)
		command[i] = strings.NewReplacer("%", "%%", "$", "$$").Replace(string(quoted))
	}
	keys, err := a.keyFiles().Folder()
	if err != nil {
		return err
	}
	a.Say(`# Save as ~/.config/systemd/user/aergo-%s.service, then: systemctl --user enable --now aergo-%[1]s
[Unit]
Description=aergo serve %[2]s

[Service]
ExecStart=%[3]s
Environment="AERGO_KEYS=%[4]s"
Restart=on-failure
NoNewPrivileges=yes
ProtectSystem=strict
ReadWritePaths="%[2]s"

[Install]
WantedBy=default.target`, placeOf(dir), strings.ReplaceAll(dir, "%", "%%"), strings.Join(command, " "), strings.ReplaceAll(keys, "%", "%%"))
	return nil
}
