package compat_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync"

	"github.com/aergo-git/aergo-git/internal/testing/proxytest"
	"github.com/aergo-git/aergo-git/keys"
)

// routeNames sends the requests of testdata/routes.txt to a server of the ledger shop and to a host that has it, and returns how
// they answer.
func (s shell) routeNames() (names []string) {
	s.ok("-C shop visibility public --yes")
	token := s.field("-C shop token new robot --call shop.sell --call aergofs.put --call aergofs.remove", "secret")
	s.ok("-C shop call shop.sell sku=mint n=1")
	routes := strings.Split(s.expand(strings.Join(linesOf("testdata/routes.txt"), "\n")), "\n")
	asked := linesOf("testdata/routes.txt")

	check(os.MkdirAll(s.path("ledgers/.aergo"), 0o700))
	s.write("ledgers/.aergo/config.toml", fmt.Appendf(nil, "[accounts]\nacme = %q\n", keys.Account(owner)))
	host := s.daemon("serve --root ledgers")
	defer host.stop()
	names = s.replicationNames(host)
	single := s.daemon("-C shop serve")
	defer single.stop()

	for i, route := range routes {
		method, path, _ := strings.Cut(strings.TrimPrefix(route, "token "), " ")
		if strings.HasPrefix(route, "token ") {
			names = append(names, s.probe("route "+asked[i], method, single.url, strings.ReplaceAll(path, "/@", "/shop"), token)...)
			continue
		}
		names = append(names, s.probe("route "+asked[i], method, single.url, strings.ReplaceAll(path, "/@", "/shop"), "")...)
		names = append(names, s.probe("route of a host "+asked[i], method, host.url, strings.ReplaceAll(path, "/@", "/acme/shop"), "")...)
	}
	s.ok("-C shop status") // a command that the server runs, and counts
	response := must(http.Get(single.metrics + "/metrics"))
	defer response.Body.Close()
	text := string(must(io.ReadAll(response.Body)))
	for _, m := range regexp.MustCompile(`(?m)^# TYPE (aergo_.*)`).FindAllStringSubmatch(text, -1) {
		names = append(names, "metric "+m[1])
	}
	for _, m := range regexp.MustCompile(`(?m)^(aergo_\w+)\{(.*)\}`).FindAllStringSubmatch(text, -1) {
		for _, label := range regexp.MustCompile(`(\w+)="`).FindAllStringSubmatch(m[2], -1) {
			names = append(names, "metric "+m[1]+" label "+label[1])
		}
	}
	return append(names, s.apiNames(single)...)
}

// replicationNames pushes the ledger shop to a host and clones it, and returns the routes that this uses. A server answers these
// routes like unknown ones unless the request is valid, so a proxy watches the real client.
func (s shell) replicationNames(host server) (names []string) {
	var mu sync.Mutex
	proxy := httputil.NewSingleHostReverseProxy(must(url.Parse(host.url)))
	proxy.FlushInterval = -1
	proxy.ModifyResponse = func(r *http.Response) error {
		mu.Lock()
		defer mu.Unlock()
		if r.StatusCode == http.StatusOK && strings.Contains(r.Request.URL.Path, "/v1/") {
			names = append(names, "route of replication "+r.Request.Method+" "+r.Request.URL.Path)
		}
		return nil
	}
	front := proxytest.NewServer(proxy)
	defer front.Close()
	pushed := s.ok("-C shop push " + front.URL + "/acme/shop --json")
	s.ok("clone " + front.URL + "/acme/shop hosted")
	s.ok("-C hosted cat /paper.txt", "We pay 100.")
	mu.Lock()
	defer mu.Unlock()
	return append(names, s.jsonNames("output push ", []byte(pushed))...)
}

// probe sends a request, and returns lines for its response: none if the route is unknown, and one if the route refuses the
// request. After a success it adds the status, the media type and the fields of JSON.
func (s shell) probe(name, method, server, path, token string) []string {
	path, destination, _ := strings.Cut(path, " ")
	body := map[string]string{
		"PUT":       "text",
		"LOCK":      `<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope><locktype><write/></locktype></lockinfo>`,
		"PROPPATCH": `<propertyupdate xmlns="DAV:"><set><prop><displayname>x</displayname></prop></set></propertyupdate>`,
	}[method]
	request := must(http.NewRequestWithContext(s.Context(), method, server+path, strings.NewReader(body)))
	if method == "PROPFIND" {
		request.Header.Set("Depth", "1")
	}
	if destination != "" {
		request.Header.Set("Destination", server+destination)
	}
	if token != "" {
		request.SetBasicAuth("robot", token)
	}
	response := must(http.DefaultTransport.RoundTrip(request))
	defer response.Body.Close()
	media, _, _ := strings.Cut(response.Header.Get("Content-Type"), ";")
	switch status := response.StatusCode; {
	case status == http.StatusNotFound || status == http.StatusMethodNotAllowed || status >= 500:
		s.Logf("%s: status %d", name, status)
		return nil
	case status >= 300:
		return []string{name}
	}
	names := []string{name, strings.TrimSpace(fmt.Sprint(name, " returns ", response.StatusCode, " ", media))}
	if media == "application/json" && !strings.Contains(path, "openapi") {
		names = append(names, s.jsonNames(name+" ", must(io.ReadAll(response.Body)))...)
	}
	return names
}
