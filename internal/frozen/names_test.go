package frozen_test

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/cli"
)

// TestNamesOfTheFirstRelease holds that each verb, flag, setting, operation and field of release 1.0 is still there, with its type.
// New ones may be added.
func TestNamesOfTheFirstRelease(t *testing.T) {
	t.Parallel()
	const file = "../../testdata/names-1.0.txt"
	s := unpack(t)
	now := slices.Concat(s.commandNames(), s.apiNames())
	if slices.Sort(now); freezing {
		check(os.WriteFile(file, []byte(strings.Join(slices.Compact(now), "\n")+"\n"), 0o644))
	}
	for name := range strings.Lines(string(must(os.ReadFile(file)))) {
		if _, has := slices.BinarySearch(now, strings.TrimSpace(name)); !has {
			t.Errorf("release 1.0 has promised this, and it is gone or has changed: %s", name)
		}
	}
}

func (s shell) commandNames() (names []string) {
	var verbs []struct {
		Command string
		Flags   []struct {
			Names []string
			Value string
		}
	}
	check(json.Unmarshal([]byte(s.ok("help -a --json")), &verbs))
	for _, v := range verbs {
		names = append(names, "aergo "+v.Command)
		for _, f := range v.Flags {
			for _, name := range f.Names {
				if f.Value != "" {
					name += " VALUE"
				}
				names = append(names, "aergo "+v.Command+" "+name)
			}
		}
	}
	// The page is made from the code, and begins with the flags of every command.
	global, _, _ := strings.Cut(string(must(os.ReadFile("../../docs/reference/command.md"))), "###")
	for _, m := range regexp.MustCompile("(?m)^\\| `(.*?)`").FindAllStringSubmatch(global, -1) {
		for name := range strings.SplitSeq(regexp.MustCompile(` [A-Z]+$`).ReplaceAllString(m[1], " VALUE"), ", ") {
			names = append(names, "aergo "+name)
		}
	}
	var settings map[string]map[string]any
	check(json.Unmarshal([]byte(s.ok("-C shop config --json")), &settings))
	for table, keys := range settings {
		for key := range keys {
			names = append(names, "config.toml "+table+"."+key)
		}
	}
	return names
}

// schema is a schema of OpenAPI.
type schema struct {
	Ref        string `json:"$ref"`
	Type       any    // a name, or a list of names
	Items      *schema
	Properties map[string]schema
}

func (c schema) String() string {
	if c.Items != nil {
		return "[]" + c.Items.String()
	} else if c.Ref != "" {
		return c.Ref[strings.LastIndex(c.Ref, "/")+1:]
	} else if c.Type == nil {
		return "any"
	}
	return strings.Trim(string(must(json.Marshal(c.Type))), `"`)
}

// apiNames asks a server for its OpenAPI document. The command's --json prints the same records.
func (s shell) apiNames() (names []string) {
	ctx, stop := context.WithCancel(s.Context())
	in, out := io.Pipe()
	go func() {
		cli.Run(ctx, []string{"aergo", "-C", s.path("shop"), "serve", "--listen", "localhost:0"}, strings.NewReader(""), out, out, s.env)
		_ = out.Close()
	}()
	defer func() { stop(); must(io.Copy(io.Discard, in)) }()
	var address string
	for lines := bufio.NewScanner(in); address == "" && lines.Scan(); {
		address = regexp.MustCompile(`http://localhost:\d+`).FindString(lines.Text())
	}
	go func() { _, _ = io.Copy(io.Discard, in) }()
	answer := must(http.Get(address + "/api/v1/openapi.json"))
	defer answer.Body.Close()
	var doc struct {
		Paths map[string]map[string]struct {
			Parameters []struct{ In, Name string }
		}
		Components struct{ Schemas map[string]schema }
	}
	check(json.NewDecoder(answer.Body).Decode(&doc))
	for path, methods := range doc.Paths {
		for method, op := range methods {
			name := "api " + strings.ToUpper(method) + " " + path
			names = append(names, name)
			for _, p := range op.Parameters {
				names = append(names, name+" "+p.In+" "+p.Name)
			}
		}
	}
	for record, c := range doc.Components.Schemas {
		for field, is := range c.Properties {
			names = append(names, "json "+record+"."+field+" "+is.String())
		}
	}
	return names
}
