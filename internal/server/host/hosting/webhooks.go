package hosting

import (
	"time"

	"github.com/aergo-git/aergo-git/objectstore"
)

// The operations on the webhooks that a host sends for a ledger. They are for its admins.
const (
	OpWebhooks      Operation[string, []Webhook]   = "webhooks"
	OpPutWebhook    Operation[NewWebhook, Webhook] = "put-webhook"
	OpRemoveWebhook Operation[Named, None]         = "remove-webhook"
)

// NewWebhook has the settings of a webhook, as in hook.Hook.
type NewWebhook struct {
	Named
	On      string              `json:"on"`
	Branch  string              `json:"branch"`
	URL     string              `json:"url"`
	Account objectstore.Account `json:"account"`
	Rows    bool                `json:"rows,omitempty"`
}

// Webhook is a webhook with its progress. Its URL lacks any password.
type Webhook struct {
	NewWebhook
	ID       string    `json:"id"`         // the endpoint id of Standard Webhooks
	Key      string    `json:"public_key"` // that signs its messages
	Ran      time.Time `json:"ran,omitzero"`
	Error    string    `json:"error,omitempty"` // of the last attempt that has failed
	Failures int       `json:"failures,omitempty"`
}
