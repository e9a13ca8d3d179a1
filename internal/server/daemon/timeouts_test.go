package daemon

import (
	"strings"
	"testing"
	"time"
)

func TestTimeoutSettings(t *testing.T) {
	read := func(call, request string) (timeouts, error) {
		var s Settings
		s.Serve.CallTimeout, s.Serve.RequestTimeout = call, request
		return s.timeouts()
	}
	for texts, want := range map[[2]string]timeouts{
		{"", ""}:      {0, 30 * time.Second},
		{"1s", ""}:    {time.Second, 30 * time.Second},
		{"10m", ""}:   {10 * time.Minute, 30 * time.Minute},
		{"10m", "5s"}: {10 * time.Minute, 5 * time.Second},
	} {
		if got, err := read(texts[0], texts[1]); got != want || err != nil {
			t.Errorf("%q gives %v, %v", texts, got, err)
		}
	}
	for _, wrong := range []string{"10", "0s", "-1m", "soon", "1000h"} {
		if _, err := read("", wrong); err == nil || !strings.Contains(err.Error(), "request-timeout") {
			t.Errorf("%q gives %v", wrong, err)
		}
	}
}
