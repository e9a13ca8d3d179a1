package webui

import (
	"crypto"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	qr "github.com/piglig/go-qr"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger/history"
	"github.com/aergo-git/aergo-git/ledger/proof"
)

// The page that checks codes is one file with its style and scripts, so that it also works after somebody has saved it. Its
// policy allows these scripts by their hashes, and nothing else.
var (
	checkStyle  = sync.OnceValue(func() template.CSS { return template.CSS(read("style.css")) })
	checkScript = sync.OnceValue(func() template.JS { return template.JS(read("libraries.js") + read("check.js") + read("scan.js")) })
	checkPolicy = sync.OnceValue(func() string {
		return fmt.Sprintf("default-src 'none'; style-src %s; script-src %s; worker-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
			hashOf(string(checkStyle())), hashOf(string(checkScript())))
	})
)

func read(name string) string {
	text, err := files.ReadFile("static/" + name)
	if err != nil {
		panic(err) // the files are a part of the program
	}
	return string(text)
}

func hashOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}

// checkPage verifies printed QR codes in the browser, without a server. It accepts only the branch that the visitor is viewing,
// because any writer can create a branch and sign anything on it.
func checkPage(v *visit) (page, error) {
	p := page{name: "check", Title: "Check a QR code", policy: checkPolicy()}
	k, err := v.known()
	p.Data = k
	return p, err
}

// Now is the time for people.
func (v *visit) Now() string { return time.Now().Format(minute) }

// known returns the data that is embedded in the page that checks codes. It includes every version of each table's schema.
func (v *visit) known() (k proof.Known, err error) {
	b, err := v.Branch(v.At())
	if err != nil { // the revision is a day or a block, not a branch
		b, err = v.Branch("")
	}
	if err == nil {
		k, err = proof.Take(v, v.Ledger, b)
	}
	if err != nil {
		return k, err
	}
	oldest := map[string]int{} // place of the oldest form so far, by table
	err = history.RowLog(v, v.Ledger, b.Name, "aergo_contract.current", nil, func(e history.RowEntry) error {
		if e.Change.New == nil {
			return nil
		}
		name := fmt.Sprint(e.Change.New[0])
		is, _, err := v.Contract(b.Name, fmt.Sprint(name, "@", e.Change.New[1]))
		if err != nil {
			return err
		}
		for _, t := range is.Tables {
			form, err := proof.TableSince(e.Number, name, t)
			if err != nil {
				return err
			}
			if i, ok := oldest[form.Stored()]; ok && k.Tables[i].Same(form) {
				k.Tables[i].Since = form.Since
				continue
			}
			oldest[form.Stored()] = len(k.Tables)
			k.Tables = append(k.Tables, form)
		}
		return nil
	})
	return k, err
}

// Code is a proof of a row for a QR code.
type Code struct {
	Page   string   `json:"page"` // address of the page that checks it
	Text   string   `json:"text"` // the address, and the proof after #. Telephones open the address.
	Branch string   `json:"branch"`
	Number uint64   `json:"number"` // of the block
	Signed string   `json:"signed"` // when the producer signed
	Names  []string `json:"columns"`
	Row    []any    `json:"row"`
}

// prove makes a proof. A proof needs a published head, and a published block cannot be undone. So only a POST has the server
// publish its head. A GET, which any link or crawler can cause, gets the proof only if the head is published already.
func (v *visit) prove(with func(by crypto.Signer) ([]byte, error)) ([]byte, error) {
	if v.r.Method == http.MethodPost {
		return v.served.Prove(with)
	}
	file, err := with(nil)
	if fault.Is(err, fault.NotProducer) && v.served.Producer != nil {
		err = fault.New(fault.NotProducer, "Press the button on the page, or POST to "+postPrefix+v.As(v.format), "the newest blocks are not published yet, and a proof would publish them, so you must ask for the proof explicitly")
	}
	return file, err
}

// code makes a proof of a row for a QR code.
func (v *visit) code(prove func(by crypto.Signer) ([]byte, error)) (*Code, error) {
	file, err := v.prove(prove)
	if err != nil {
		return nil, err
	}
	k, err := v.known()
	if err != nil {
		return nil, err
	}
	var rep proof.Report
	paper, err := proof.Paper(file)
	if err == nil { // make sure that the checking page can verify it
		rep, err = k.Check(paper)
	}
	c := &Code{Branch: rep.Branch, Number: rep.Number, Signed: jsonview.Time(rep.Signed), Names: rep.Columns, Row: slicesx.Map(rep.Row, jsonview.Cell)}
	if err == nil {
		c.Page, _, _ = strings.Cut(v.Address, "#")
		c.Page += "/check"
		if rep.Branch != v.Current() {
			c.Page += "?" + url.Values{"at": {rep.Branch}}.Encode()
		}
		c.Text = c.Page + "#" + proof.Digits(paper)
		_, err = drawCode(c.Text)
	}
	if err != nil {
		return nil, fault.New(fault.NotForThisBranch, "Download the proof file instead.", "this row cannot have a QR code: %w", err)
	}
	return c, nil
}

// qrCode is a QR code as a path in a square.
type qrCode struct {
	Size int
	Path string
}

// drawCode draws a text that ends with digits. Digits take less room than other letters.
func drawCode(text string) (c qrCode, err error) {
	begin := strings.LastIndex(text, "#") + 1
	address, err := qr.MakeBytes([]byte(text[:begin]))
	if err != nil {
		return c, err
	}
	digits, err := qr.MakeNumeric(text[begin:])
	if err != nil {
		return c, err
	}
	q, err := qr.EncodeSegments([]*qr.QrSegment{address, digits}, qr.Low, qr.MinVersion, qr.MaxVersion, -1, true)
	if errors.Is(err, qr.ErrDataTooLong) {
		err = proof.ErrTooLong
	}
	if err != nil {
		return c, err
	}
	const margin = 4
	var path strings.Builder
	for y := range q.Size() {
		for x := 0; x < q.Size(); x++ {
			from := x
			for x < q.Size() && q.Module(x, y) {
				x++
			}
			if x > from {
				fmt.Fprintf(&path, "M%d %dh%dv1h-%dz", margin+from, margin+y, x-from, x-from)
			}
		}
	}
	return qrCode{q.Size() + 2*margin, path.String()}, nil
}
