package forward

import (
	"bytes"
	"encoding/json"
	"slices"

	"filippo.io/age"

	"github.com/aergo-git/aergo-git/internal/base/agefile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/control"
)

func (r remoteKeys) OwnRecipient(name string) (string, error) {
	k, err := r.one("recipient", name)
	return k.Line, err
}

func (r remoteKeys) RecipientLine(given string) (string, error) {
	k, err := r.one("recipientline", given)
	return k.Line, err
}

// Identity sends the header of an age file to the client, which returns the key of that one file.
func (r remoteKeys) Identity(name string) age.Identity {
	return agefile.IdentityFunc(func(stanzas []*age.Stanza) ([]byte, error) {
		header, err := json.Marshal(stanzas)
		if err != nil {
			return nil, err
		}
		m, err := r.link.Ask(control.Message{Do: "unwrap", Name: name, Data: header})
		if err == nil && len(m.Data) == 0 {
			return nil, age.ErrIncorrectIdentity
		}
		return m.Data, err
	})
}

// unwrap returns the key of an age file, or no data if the user is not a recipient. A command that can read a bundle gets the key of one file.
func (n *clientSession) unwrap(name string, header []byte) (control.Message, error) {
	n.mu.Lock()
	if n.unwrapped == nil {
		n.unwrapped = header
	}
	allowed := bytes.Equal(n.unwrapped, header) && n.Rights.Decrypts
	n.mu.Unlock()
	var stanzas []*age.Stanza
	if !allowed || json.Unmarshal(header, &stanzas) != nil || slices.Contains(stanzas, nil) {
		return control.Message{}, fault.New(fault.PermissionDenied, "Read one encrypted bundle at a time: aergo fetch FILE", "aergo serve asked to decrypt a file that does not belong to this command")
	}
	fileKey, err := n.Keys.Identity(name).Unwrap(stanzas)
	if agefile.IsWrongKey(err) {
		return control.Message{}, nil
	}
	return control.Message{Data: fileKey}, err
}
