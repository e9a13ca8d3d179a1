package compat_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestNamesOfTheFirstRelease holds that each command, flag, setting, route and field of every release is still there, with its type.
// New ones may be added.
func TestNamesOfTheFirstRelease(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	now := newShell(t).names(root)
	files := []string{stored("names-1.0.txt")}
	for _, release := range releases(t) {
		files = append(files, filepath.Join(release, "names.txt"))
	}
	for _, file := range files {
		for _, name := range linesOf(file) {
			if _, has := slices.BinarySearch(now, name); !has {
				t.Errorf("%s has promised this, and it is gone or has changed: %s", must(filepath.Rel(root, file)), name)
			}
		}
	}
}

// names plays the story, and returns a sorted line for each promise that the program keeps. source is the folder of its module.
func (s shell) names(source string) []string {
	names := slices.Concat(s.outputNames(), s.commandNames(source), s.routeNames())
	slices.Sort(names)
	return slices.Compact(names)
}

// mostArguments is the number up to which the forms of commands are compared.
const mostArguments = 4

// argumentCounts returns the numbers of arguments that the forms of a command allow, such as 1 and 2 for "aergo clone SOURCE [DIR]".
func argumentCounts(command, forms string) (counts []int) {
	for form := range strings.SplitSeq(forms, " · ") {
		least, most, depth := 0, 0, 0
		for word := range strings.FieldsSeq(strings.TrimSuffix(strings.TrimPrefix(form, "aergo "+command), " [FLAGS]")) {
			if !strings.HasPrefix(strings.TrimLeft(word, "["), "-") {
				if most++; strings.Contains(word, "…") {
					most = mostArguments
				}
				if depth == 0 && word[0] != '[' {
					least++
				}
			}
			depth += strings.Count(word, "[") - strings.Count(word, "]")
		}
		for n := least; n <= min(most, mostArguments); n++ {
			counts = append(counts, n)
		}
	}
	return counts
}

func (s shell) commandNames(source string) (names []string) {
	var verbs []struct {
		Command string
		Form    string
		Flags   []struct {
			Names []string
			Value string
		}
	}
	check(json.Unmarshal([]byte(s.ok("help -a --json")), &verbs))
	for _, v := range verbs {
		names = append(names, "aergo "+v.Command)
		for _, n := range argumentCounts(v.Command, v.Form) {
			names = append(names, fmt.Sprintf("aergo %s with %d arguments", v.Command, n))
		}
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
	global, _, _ := strings.Cut(string(must(os.ReadFile(filepath.Join(source, "docs/reference/command.md")))), "###")
	for _, m := range regexp.MustCompile("(?m)^\\| `(.*?)`").FindAllStringSubmatch(global, -1) {
		for name := range strings.SplitSeq(regexp.MustCompile(` [A-Z]+$`).ReplaceAllString(m[1], " VALUE"), ", ") {
			names = append(names, "aergo "+name)
		}
	}
	for _, m := range regexp.MustCompile(`(?m)^ *(\.[a-z]+)`).FindAllStringSubmatch(s.ok("-C shop sql .help"), -1) {
		names = append(names, "aergo sql "+m[1])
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
	Required   []string
	Enum       []any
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

// content is the body of a request or response in OpenAPI.
type content struct {
	Content map[string]struct{ Schema schema }
}

// apiNames asks a server for its OpenAPI document.
func (s shell) apiNames(v server) (names []string) {
	answer := must(http.Get(v.url + "/api/v1/openapi.json"))
	defer answer.Body.Close()
	var doc struct {
		Paths map[string]map[string]struct {
			Parameters []struct {
				In, Name string
				Required bool
				Schema   schema
			}
			RequestBody content
			Responses   map[string]content
		}
		Components struct{ Schemas map[string]schema }
	}
	check(json.NewDecoder(answer.Body).Decode(&doc))
	for path, methods := range doc.Paths {
		for method, op := range methods {
			name := "api " + strings.ToUpper(method) + " " + path
			names = append(names, name)
			var required []string // in one line, so that a further one is a change
			for _, p := range op.Parameters {
				parameter := name + " " + p.In + " " + p.Name
				names = append(names, parameter, parameter+" "+p.Schema.String())
				for _, value := range p.Schema.Enum {
					names = append(names, fmt.Sprint(parameter, " = ", value))
				}
				if p.Required {
					required = append(required, p.Name)
				}
			}
			for media, body := range op.RequestBody.Content {
				names = append(names, name+" takes "+media+" "+body.Schema.String())
				required = append(required, doc.Components.Schemas[body.Schema.String()].Required...)
			}
			slices.Sort(required)
			names = append(names, fmt.Sprint(name, " requires ", required))
			for status, response := range op.Responses {
				for media, body := range response.Content {
					names = append(names, name+" returns "+status+" "+media+" "+body.Schema.String())
				}
			}
		}
	}
	for record, c := range doc.Components.Schemas {
		for field, is := range c.Properties {
			names = append(names, "json "+record+"."+field+" "+is.String())
			for _, value := range is.Enum {
				names = append(names, fmt.Sprint("json ", record, ".", field, " = ", value))
			}
		}
	}
	return names
}
