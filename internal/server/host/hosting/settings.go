package hosting

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
)

// Some settings of a hosted ledger are in no block, so a restored host has them as its backup had them. A client remembers those that it
// has made. It never repeats one by itself, because another admin may have changed it since.

// Setting is a value that a person has given to a ledger on a host.
type Setting struct {
	Place string `json:"place"`
	Kind  string `json:"kind"`
	Token string `json:"token,omitempty"` // the name, for tokenSetting
	Value string `json:"value"`
}

// The values of Setting.Kind.
const (
	archivedSetting = "archived"
	tokenSetting    = "token"
	passwordSetting = "password"
)

// SetArchived makes a ledger read-only, or ends that.
func (c *Client) SetArchived(ctx context.Context, place string, isArchived bool) error {
	op := OpUnarchive
	if isArchived {
		op = OpArchive
	}
	if _, err := op.Do(ctx, c, place); err != nil {
		return err
	}
	c.Known.noteSetting(Setting{Place: place, Kind: archivedSetting, Value: strconv.FormatBool(isArchived)})
	return nil
}

// NotePassword remembers the password for psql that the person has just given to a ledger.
func (k *Known) NotePassword(place string, login token.Login) {
	k.noteSetting(Setting{Place: place, Kind: passwordSetting, Value: PasswordID(login)})
}

// PasswordID tells passwords apart by their random salt, which is no secret. It is empty for the zero login.
func PasswordID(login token.Login) string { return login.Salt }

// limitsOf identifies what a token may do, and until when. It is empty for the zero token.
func limitsOf(t token.Token) string {
	if t.Name == "" {
		return ""
	}
	limits := append([]string{t.Sender, t.Endpoint, t.Schema, t.Semantics, t.Locking}, t.Calls...)
	return fingerprint(fmt.Appendf(nil, "%d %q", t.Expires.Unix(), limits))
}

// noteSetting replaces what the person remembers of a setting. An empty value forgets it. k may be nil.
func (k *Known) noteSetting(s Setting) {
	if k == nil {
		return
	}
	isSame := func(old Setting) bool { return old.Place == s.Place && old.Kind == s.Kind && old.Token == s.Token }
	k.Settings = slices.DeleteFunc(slices.Clone(k.Settings), isSame) // a copy of Known keeps its own list
	if s.Value != "" {
		k.Settings = append(k.Settings, s)
	}
}

// UndoneSettings returns the settings that the person has made, and to which the host has given another value.
func (c *Client) UndoneSettings(ctx context.Context) ([]Setting, error) {
	var undone []Setting
	for _, s := range c.Known.Settings {
		value, err := c.presentValue(ctx, s)
		if isPassing(err) || err != nil && fault.Of(err) == nil {
			return nil, err
		}
		if fault.Is(err, fault.PermissionDenied) { // the ledger is gone, or the person's role
			continue
		}
		if err != nil {
			c.Skipped = append(c.Skipped, SkippedLedger{s.Place, err})
			continue
		}
		if value != "" && value != s.Value {
			undone = append(undone, s)
		}
	}
	return undone, nil
}

// ForgetSetting accepts the value that the host has.
func (c *Client) ForgetSetting(s Setting) {
	s.Value = ""
	c.Known.noteSetting(s)
}

// presentValue returns the value of a setting on the host. It is empty if the host lacks the ledger or the token.
func (c *Client) presentValue(ctx context.Context, s Setting) (string, error) {
	switch s.Kind {
	case archivedSetting:
		list, err := OpList.Do(ctx, c, OwnerOf(s.Place))
		i := slices.IndexFunc(list.Ledgers, func(l Ledger) bool { return l.Place == s.Place })
		if err != nil || i < 0 {
			return "", err
		}
		return strconv.FormatBool(list.Ledgers[i].Archived), nil
	case passwordSetting:
		return OpPassword.Do(ctx, c, s.Place)
	case tokenSetting:
		list, err := OpTokens.Do(ctx, c, s.Place)
		i := slices.IndexFunc(list, func(t token.Token) bool { return t.Name == s.Token })
		if err != nil || i < 0 {
			return "", err
		}
		return limitsOf(list[i]), nil
	}
	return "", nil // another release has noted it
}

// UndoneText says that the host no longer has a setting, and how to make it again.
func (s Setting) UndoneText() string {
	const remedy = "Unless another admin has changed that since, run"
	switch {
	case s.Kind == passwordSetting:
		return s.Place + ": the password for psql is not the one that you have made last, so an old one may work again. To end that, run in a clone: aergo db password"
	case s.Kind == tokenSetting:
		return fmt.Sprintf("%s: the token %s has other calls, another expiry or other settings than you had given it. %s in a clone: aergo token edit %[2]s", s.Place, s.Token, remedy)
	case s.Value == "true":
		return fmt.Sprintf("%s: you had archived it, and it takes changes. %s: aergo db archive %[1]s", s.Place, remedy)
	}
	return fmt.Sprintf("%s: you had unarchived it, and it is archived. %s: aergo db unarchive %[1]s", s.Place, remedy)
}
