package contracttest

import (
	"encoding/xml"
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"
)

// Options choose the tests to run. The zero value runs all.
type Options struct {
	Match *regexp.Regexp // run only tests whose name matches; nil: all
}

// File is the result of one test file.
type File struct {
	Name     string // "shop_test.sql"
	Contract string // "shop"
	Tests    []Test // results in the order of the file
	Skipped  int    // number of tests that Options.Match left out
	Err      error  // why the file could not be run: an error in the file or a contract

	// Counts for the tested contract, in the order of its source.
	Actions    []Action
	Conditions []Condition
}

// Test is the result of one TEST. Err has the line, the expected and the actual result.
type Test struct {
	Name string
	Line int
	Err  error // nil: passed
	Took time.Duration
}

// Passed counts the passed tests of a file.
func (f File) Passed() (n int) {
	for _, t := range f.Tests {
		if t.Err == nil {
			n++
		}
	}
	return n
}

// Failed counts the tests that did not pass. A file that could not be run, or has no test, counts
// as one.
func (f File) Failed() int {
	n := len(f.Tests) - f.Passed()
	if f.Err != nil {
		n++
	}
	return n
}

// Covered counts the actions that were called at least once.
func (f File) Covered() (n int) {
	for _, a := range f.Actions {
		if a.Called > 0 {
			n++
		}
	}
	return n
}

// Requires counts the REQUIREs that were both true and false, and all REQUIREs.
func (f File) Requires() (covered, total int) { return f.count("REQUIRE") }

// Ifs counts the IFs that were both true and false, and all IFs.
func (f File) Ifs() (covered, total int) { return f.count("IF") }

func (f File) count(kind string) (covered, total int) {
	for _, c := range f.Conditions {
		if c.Kind != kind {
			continue
		}
		if total++; c.Covered() {
			covered++
		}
	}
	return covered, total
}

// The elements of a JUnit report that CI servers read.
type (
	junitSuites struct {
		XMLName  xml.Name     `xml:"testsuites"`
		Tests    int          `xml:"tests,attr"`
		Failures int          `xml:"failures,attr"`
		Errors   int          `xml:"errors,attr"`
		Suites   []junitSuite `xml:"testsuite"`
	}
	junitSuite struct {
		Name     string      `xml:"name,attr"`
		Tests    int         `xml:"tests,attr"`
		Failures int         `xml:"failures,attr"`
		Errors   int         `xml:"errors,attr"`
		Time     string      `xml:"time,attr"`
		Cases    []junitCase `xml:"testcase"`
	}
	junitCase struct {
		Class   string        `xml:"classname,attr"`
		Name    string        `xml:"name,attr"`
		File    string        `xml:"file,attr"`
		Line    int           `xml:"line,attr,omitempty"`
		Time    string        `xml:"time,attr"`
		Failure *junitMessage `xml:"failure"`
		Error   *junitMessage `xml:"error"`
	}
	junitMessage struct {
		Message string `xml:"message,attr"`
		Text    string `xml:",chardata"`
	}
)

// WriteJUnit writes the reports as JUnit XML: a suite for each file, with an error if the file
// could not be run. Times are in seconds.
func WriteJUnit(w io.Writer, files []File) error {
	var all junitSuites
	for _, f := range files {
		s := junitSuite{Name: f.Name, Tests: len(f.Tests)}
		var total time.Duration
		for _, t := range f.Tests {
			c := junitCase{Class: f.Contract, Name: t.Name, File: f.Name, Line: t.Line, Time: seconds(t.Took)}
			if t.Err != nil {
				c.Failure = message(t.Err)
				s.Failures++
			}
			s.Cases = append(s.Cases, c)
			total += t.Took
		}
		if f.Err != nil {
			s.Tests++
			s.Errors++
			s.Cases = append(s.Cases, junitCase{Class: f.Contract, Name: "the file", File: f.Name, Time: seconds(0), Error: message(f.Err)})
		}
		s.Time = seconds(total)
		all.Tests, all.Failures, all.Errors = all.Tests+s.Tests, all.Failures+s.Failures, all.Errors+s.Errors
		all.Suites = append(all.Suites, s)
	}
	if _, err := io.WriteString(w, xml.Header); err != nil {
		return fmt.Errorf("writing the report: %w", err)
	}
	e := xml.NewEncoder(w)
	e.Indent("", "  ")
	if err := e.Encode(all); err != nil {
		return fmt.Errorf("writing the report: %w", err)
	}
	_, err := io.WriteString(w, "\n")
	return err
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.6f", d.Seconds()) }

// message puts the first line of an error into the attribute message, and the whole error into the
// text.
func message(err error) *junitMessage {
	text := err.Error()
	first, _, _ := strings.Cut(text, "\n")
	return &junitMessage{first, text}
}
