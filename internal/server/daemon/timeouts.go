package daemon

import (
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
)

// callsPerRequest is how many call timeouts a request may take unless its own timeout is set. A migration first runs for its
// client, and then again for its block.
const callsPerRequest = 3

// timeouts are the time limits that the settings give. Zero selects a default.
type timeouts struct {
	call    time.Duration // see repo.Node.SetCallTimeout
	request time.Duration // see gateway.Options.RequestTimeout
}

func (s *Settings) timeouts() (t timeouts, err error) {
	if t.call, err = durationSetting("call-timeout", s.Serve.CallTimeout); err != nil {
		return t, err
	}
	if t.request, err = durationSetting("request-timeout", s.Serve.RequestTimeout); err != nil {
		return t, err
	}
	if t.request == 0 {
		t.request = max(gateway.DefaultRequestTimeout, callsPerRequest*t.call)
	}
	return t, nil
}

// durationSetting returns the value of a setting, or 0 if it is empty.
func durationSetting(name, text string) (time.Duration, error) {
	if text == "" {
		return 0, nil
	}
	const longest = 7 * 24 * time.Hour
	d, err := time.ParseDuration(text)
	if err != nil || d <= 0 || d > longest {
		return 0, fault.New(fault.InvalidArgument, "Write a time such as 90s, 10m or 2h.", "%s is %q, and must be a positive time of at most a week", name, text)
	}
	return d, nil
}
