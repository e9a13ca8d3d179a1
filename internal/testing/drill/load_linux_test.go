package drill

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/notify"
)

// load is a till for each validator, which records sales through nginx.
type load struct {
	client *http.Client
	sent   atomic.Int64
	stop   func()

	mu           sync.Mutex
	acknowledged map[string][]int64 // the ids of sales, by validator
}

func (s *site) startLoad(secret string) *load {
	authority := x509.NewCertPool()
	authority.AppendCertsFromPEM([]byte(read(s.T, s.path("fullchain.pem"))))
	ctx, cancel := context.WithCancel(s.Context())
	var tills sync.WaitGroup
	l := &load{
		client:       &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: authority}}, Timeout: 10 * time.Second},
		stop:         func() { cancel(); tills.Wait() },
		acknowledged: map[string][]int64{},
	}
	for _, name := range validators {
		url := fmt.Sprintf("https://till:%s@%s/api/v1/%s/calls", secret, s.at("nginx-"+name), name)
		tills.Go(func() {
			for notify.Sleep(ctx, 100*time.Millisecond) {
				l.sell(name, url)
			}
		})
	}
	s.Cleanup(l.stop)
	return l
}

func (l *load) sell(validator, url string) {
	id := l.sent.Add(1)
	response, err := l.client.Post(url, "application/json", strings.NewReader(fmt.Sprintf(`{"contract":"shop","action":"sell","args":{"id":%d}}`, id)))
	if err != nil {
		return
	}
	defer response.Body.Close()
	var receipt struct{ Status string }
	if json.NewDecoder(response.Body).Decode(&receipt) == nil && receipt.Status == "ok" {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.acknowledged[validator] = append(l.acknowledged[validator], id)
	}
}

func (l *load) count(validator string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.acknowledged[validator])
}
