package tenant

import (
	"crypto"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
)

// Records are the small facts of a host that belong to no ledger's history, such as invitations and tokens. They are objects of the shared
// store, or of a folder if the host has none. docs/formats/bucket.md lists them.
type Records struct{ s *store }

// recordsPrefix begins the names of records in a shared store.
const recordsPrefix = "records/"

// recordsFolder has the records of a host without a store, in the folder with the ledgers.
var recordsFolder = filepath.Join(".aergo", "records")

// FolderRecords returns the records in a folder.
func FolderRecords(dir string) Records {
	return Records{&store{address: dir, bucket: bucket.Folder(dir), isLocal: true}}
}

// openRecords opens the records of a host. When the host gets a store, it moves them there.
func openRecords(root string, shared *store) (Records, error) {
	dir := filepath.Join(root, recordsFolder)
	local := FolderRecords(dir)
	if err := os.MkdirAll(dir, 0o700); err != nil || shared == nil {
		return local, err
	}
	records := Records{&store{address: shared.address, bucket: prefixedBucket{shared.bucket, recordsPrefix}}}
	return records, local.move("", records, "")
}

// Get returns a record, or nil.
func (r Records) Get(name string) ([]byte, error) {
	data, err := r.s.get(name)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, nil
	}
	return data, err
}

// Claim creates a record, and reports whether it has this content afterwards. Of several hosts that claim one name, one wins.
func (r Records) Claim(name string, data []byte) (bool, error) { return r.s.claim(name, string(data)) }

// List returns the names below a prefix in order, without the prefix.
func (r Records) List(prefix string) ([]string, error) { return r.s.list(prefix) }

// Delete deletes records, if they exist.
func (r Records) Delete(names ...string) error { return r.s.remove("", names...) }

// replace gives a record new content. In between there is none.
func (r Records) replace(name, text string) error {
	if err := r.Delete(name); err != nil {
		return err
	}
	_, err := r.s.claim(name, text)
	return err
}

// move moves the records below a prefix. A record that exists there already stays as it is.
func (r Records) move(prefix string, to Records, there string) error {
	names, err := r.copy(prefix, to, there)
	if err != nil {
		return err
	}
	return r.s.remove(prefix, names...)
}

// copy is move without deleting. It returns the names of the records.
func (r Records) copy(prefix string, to Records, there string) (names []string, err error) {
	if names, err = r.List(prefix); err != nil {
		return nil, err
	}
	for _, name := range names {
		var data []byte
		if data, err = r.s.get(prefix + name); err == nil {
			_, err = to.Claim(there+name, data)
		}
		if err != nil {
			return nil, err
		}
	}
	return names, nil
}

// The names of records.
const (
	producerRecord = "producer"  // the public key with which the hosts make blocks
	adminRecord    = "admin"     // the name and the first account of the host's first admin
	producesPrefix = "produces/" // + id of a ledger: the one place at which the host makes its blocks
	renamedPrefix  = "renamed/"  // + place: the place that its ledger has now
	movedName      = "moved"     // below RecordsOf: the address of the ledger on the host that makes its blocks now
	archivedName   = "archived"  // below RecordsOf
	withheldName   = "withheld"  // below RecordsOf: see Host.Withhold
)

// RecordsOf returns the prefix of the records that belong to a ledger. They move and end with it.
func RecordsOf(place string) string { return "of/" + place + "/" }

// ProducerFile has the key with which a host makes blocks, in the folder with the ledgers. Unlike the key of the store, it is known to the ledgers.
var ProducerFile = filepath.Join(".aergo", "producer.key")

// UseProducerKey sets Key to the key in ProducerFile. The first host of a store makes it. Another host that lacks it only relays.
func (h *Host) UseProducerKey() error {
	path := filepath.Join(h.root, ProducerFile)
	named, err := h.Records.Get(producerRecord)
	if err != nil {
		return err
	}
	var key crypto.Signer
	if _, err = os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		key, err = keys.Load(path, nil)
	} else if err = nil; named == nil {
		if key, err = keys.New(nil); err == nil {
			err = keys.Save(path, key, "host", nil)
		}
	}
	if err != nil {
		return err
	}
	if named == nil { // only the first start writes, so later ones work on a full disk
		if _, err := h.Records.Claim(producerRecord, []byte(keys.Account(key))); err != nil {
			return err
		}
	}

	producer, err := readProducer(h.root, h.Records)
	if err != nil {
		return err
	}
	h.mu.Lock() // the health check runs already
	defer h.mu.Unlock()
	if h.producer = producer; producer.hasKey {
		h.Key = key
	} else {
		h.log.Warn("this host makes no blocks, because it lacks the producer key. Copy the file from another host or from a backup", "file", path)
	}
	return nil
}

// producer is the account that ledgers appoint so that the host makes their blocks.
type producer struct {
	account objectstore.Account // empty before the first UseProducerKey, and on a node
	hasKey  bool                // ProducerFile has its key
}

func readProducer(root string, records Records) (producer, error) {
	named, err := records.Get(producerRecord)
	if err != nil || named == nil {
		return producer{}, err
	}
	p := producer{account: objectstore.Account(named)}
	key, err := keys.Load(filepath.Join(root, ProducerFile), nil)
	p.hasKey = err == nil && keys.Account(key) == p.account // UseProducerKey reports a file that cannot be read
	return p, nil
}

func (h *Host) missingKeyError() error {
	return fault.New(fault.NotHosted, "Copy the file from another host or from a backup, and start the host again.",
		"%s does not have the key that the ledger has appointed to make its blocks", filepath.Join(h.root, ProducerFile))
}
