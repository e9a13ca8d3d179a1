package places

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// HostPlace is a host, an organisation on it, or a ledger on it.
type HostPlace struct {
	Host        sync.Address // without a path
	Owner, Name string
	Ledger      objectstore.Hash // zero if the user does not know it

	IsOrigin bool // the user means the ledger of the current folder, whatever its name is now
}

// HostPlaceAt splits an address. A path of more than two parts ends up in Name, which no host accepts.
func HostPlaceAt(address string) (p HostPlace, err error) {
	at, fragment, _ := strings.Cut(address, "#")
	scheme, rest, _ := strings.Cut(at, "://")
	host, path, _ := strings.Cut(rest, "/")
	path = strings.Trim(path, "/")
	p.Host, err = sync.ParseAddress(scheme + "://" + host + "/" + cmp.Or(path, "-") + "#" + fragment)
	p.Host, p.Ledger = sync.Address{URL: scheme + "://" + host, Server: p.Host.Server}, p.Host.Ledger
	p.Owner, p.Name, _ = strings.Cut(path, "/")
	return p, err
}

// Path returns OWNER/NAME.
func (p HostPlace) Path() string { return strings.Trim(p.Owner+"/"+p.Name, "/") }

// Address returns the complete address of a ledger.
func (p HostPlace) Address() sync.Address {
	return sync.Address{URL: p.Host.URL + "/" + p.Path(), Ledger: p.Ledger, Server: p.Host.Server}
}

// Certificate returns the certificate that matches the pin of the host, or nil if its address has no pin.
func (p HostPlace) Certificate(ctx context.Context) (*x509.Certificate, error) {
	q, err := http.NewRequestWithContext(ctx, http.MethodHead, p.Host.URL+"/healthz", nil)
	if err != nil || p.Host.Server == (sync.Pin{}) {
		return nil, err
	}
	host := &sync.Client{Address: p.Host}
	defer host.Close()
	response, err := host.Do(q)
	if err != nil {
		return nil, err
	}
	return response.TLS.PeerCertificates[0], response.Body.Close()
}

// NeedLedger fails unless the place names a ledger.
func (p HostPlace) NeedLedger() error {
	if p.Name == "" {
		return fault.New(fault.InvalidArgument, "To list the ledgers: aergo db list", "name the ledger as HOST/OWNER/NAME or OWNER/NAME; in a clone of it, most commands need no name")
	}
	return tenant.CheckPlace(p.Path())
}

// KnownHostsFile is the file beside the user's keys that has the hosts which they have joined. The function returns the folder of the keys.
type KnownHostsFile func() (string, error)

const (
	hostsFile    = ".hosts"
	copiesFolder = ".directories"
)

// Copies returns the folder with the directories that the user has seen on hosts. A user without a folder for keys has none.
func (h KnownHostsFile) Copies() hosting.Copies {
	dir, err := h()
	if err != nil {
		return ""
	}
	return hosting.Copies(filepath.Join(dir, copiesFolder))
}

// Read returns the hosts that the user has joined.
func (h KnownHostsFile) Read() (list []hosting.Known, err error) {
	dir, err := h()
	if err != nil {
		return nil, nil //nolint:nilerr // a user without a folder for keys has joined no host
	}
	data, err := atomicfile.Read(filepath.Join(dir, hostsFile))
	if err == nil {
		err = json.Unmarshal(data, &list)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fault.New(fault.FileAccess, "", "the list of your hosts in %s cannot be read: %w", filepath.Join(dir, hostsFile), err)
	}
	return list, nil
}

// Get returns what the user knows of a host. Home is empty unless they have joined it.
func (h KnownHostsFile) Get(host sync.Address) (hosting.Known, error) {
	list, err := h.Read()
	known := slicesx.Find(list, func(k hosting.Known) bool { return k.URL == host.URL })
	if known.URL, known.Server = host.URL, ""; host.Server != (sync.Pin{}) {
		known.Server = host.Server.String()
	}
	return known, err
}

// Put stores a host.
func (h KnownHostsFile) Put(known hosting.Known) error {
	dir, err1 := h()
	list, err2 := h.Read()
	data, err3 := json.MarshalIndent(append(slices.DeleteFunc(list, func(k hosting.Known) bool { return k.URL == known.URL }), known), "", "  ")
	if err := cmp.Or(err1, err2, err3); err != nil {
		return err
	}
	if err := cmp.Or(os.MkdirAll(dir, 0o700), atomicfile.Replace(filepath.Join(dir, hostsFile), data, 0o600)); err != nil {
		return fault.New(fault.FileAccess, "", "the list of your hosts cannot be written: %w", err)
	}
	return nil
}

// NotJoined returns the error for the address of a host that the list lacks.
func (h KnownHostsFile) NotJoined(address string) error {
	list, err := h.Read()
	if err != nil {
		return err
	}
	next := "Write the host as in the link with which you have joined it, or begin with http:// or https://."
	if len(list) > 0 {
		next += " You have joined: " + addressesOf(list)
	}
	return fault.New(fault.NotHosted, next, "you have not joined a host %s", address)
}

func addressesOf(list []hosting.Known) string {
	return strings.Join(slicesx.Map(list, func(k hosting.Known) string { return k.URL }), ", ")
}

// Only returns the user's organisation on their only host.
func (h KnownHostsFile) Only() (HostPlace, error) {
	list, err := h.Read()
	switch {
	case err != nil:
		return HostPlace{}, err
	case len(list) == 0:
		return HostPlace{}, fault.New(fault.NotHosted, "Use the link of an invitation, or the one that a new host prints: aergo join LINK", "you have not joined a host")
	case len(list) > 1:
		return HostPlace{}, fault.New(fault.InvalidArgument, "Name one, as in --on "+list[0].URL+"/"+cmp.Or(list[0].Home, "OWNER"),
			"you have joined several hosts: %s", addressesOf(list))
	}
	return HostPlaceAt(list[0].URL + "/" + list[0].Home + "#." + list[0].Server)
}

// Parse reads HOST, HOST/OWNER or HOST/OWNER/NAME, and adds the certificate and the ledger id that the user knows. The address of a host that they
// have joined needs no scheme. It reports false if the text names no host.
func (h KnownHostsFile) Parse(given string) (p HostPlace, is bool, err error) {
	list, err := h.Read()
	known := slicesx.Find(list, func(k hosting.Known) bool {
		scheme, host, _ := strings.Cut(k.URL, "://")
		return strings.HasPrefix(strings.TrimPrefix(strings.Replace(given, "#", "/", 1), scheme+"://")+"/", host+"/")
	})
	if scheme, _, _ := strings.Cut(known.URL, "://"); scheme != "" && !strings.Contains(given, "://") {
		given = scheme + "://" + given
	}
	if err != nil || !strings.HasPrefix(given, "http://") && !strings.HasPrefix(given, "https://") {
		return p, false, err
	}
	if p, err = HostPlaceAt(given); err != nil || known.URL == "" {
		return p, true, err
	}
	pinned, err := HostPlaceAt(known.URL + "#" + known.Seen[p.Path()].Ledger + "." + known.Server)
	p.Host.Server, p.Ledger = cmp.Or(p.Host.Server, pinned.Host.Server), cmp.Or(p.Ledger, pinned.Ledger)
	return p, true, err
}

// KnownHosts returns the hosts that the user has joined.
func KnownHosts(a *command.Context) KnownHostsFile { return a.KeyFiles().Folder }
