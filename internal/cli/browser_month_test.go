package cli

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/xuri/excelize/v2"
)

const (
	aprilsList = `Symbol,Price $,Company Name,Sector,City,Founded,Staff
ACM,12.50,Acme,Tools,Lyon,1998,1200
BLT,7.25,Bolt,Energy,Graz,2004,310
CRN,40.00,Crane,Building,Oslo,1971,5600
`
	maysList = `Symbol,Price $,Company Name,Sector,City,Founded,Staff
ACM,13.10,Acme,Tools,Lyon,1998,1200
BLT,7.25,Bolt,Energy,Linz,2004,340
DYN,3.80,Dyna ` + markup + `,Software,Turin,2019,45
`
)

// TestTheSecondMonthOfAList has two people keep a list on a host, without a terminal. With AERGO_SCREENSHOTS=DIR it saves the pages that
// show a change, on a laptop and on a phone.
func TestTheSecondMonthOfAList(t *testing.T) {
	first, second := newBrowser(t), newBrowser(t)
	m, link := newTeam(t)
	ann, ben, ledger := first.user(m.host, false), second.user(m.host, false), m.host+"/ann/market"
	const (
		table                = "/tables/companies/companies"
		create, newBranch    = "form[data-host=create]", "form[data-change=create-branch]"
		finish, revert       = "form[data-step=finish]", "form[data-change=revert]"
		conflict, changedRow = ".conflict .sides", ".changes tbody tr"
	)

	ann.does("ann joins", chromedp.Navigate(link), types(joinForm+" [name=name]", "ann"), presses(joinForm))
	ann.savesRecoveryFile()
	ann.does("she creates a ledger", types(create+" [name=name]", "market"), submits(create), sees(".title", "It belongs to ann"))
	ann.does("she imports a list", chromedp.Navigate(ledger+"/import"), ann.picks(ann.hasFile("companies.csv", aprilsList)),
		finds(`.key-question [id$=".symbol"]:checked`), finds("#import[aria-busy=false]"), submits("#confirm"), sees("#done", "3 rows"))
	ben.joins(ann.invitesAs(ledger, "ben", "editor"), clicks(declineRecovery))

	ben.does("ben makes a branch", chromedp.Navigate(ledger+"/branches"), types(newBranch+" [name=name]", "may"), submits(newBranch), sees(".branches", "may"))
	ben.does("he uploads the next version", chromedp.Navigate(ledger+table+"?at=may"), ben.opens(`main a[href*="/import"]`), ben.picks(ben.hasFile("may.csv", maysList)),
		picksOption("[name=mode]", "replace"), sees("#change tr.removed", "Crane"), finds("#import[aria-busy=false]"))
	ben.reviews("1-import-plan", changedRow)
	ben.does("he signs it", submits("#confirm"), sees("#done", "companies"))
	ann.does("ann corrects a price on main", chromedp.Navigate(ledger+table), ann.opens("#edit-rows"), finds(".sheet:focus-within"),
		chromedp.KeyEvent(kb.ArrowRight+"12.75\r"), sees(".sheet [role=gridcell]", "12.75"), types("#save-rows [name=message]", "As quoted "+markup),
		submits("#save-rows"), sees(".good", "Saved"))

	ben.does("the comparison has one next step", chromedp.Navigate(ledger+"/compare/main...may"), until(`document.querySelectorAll("#next button").length == 1`))
	ben.reviews("2-comparison", conflict)
	ben.does("he opens a request", types("[name=title]", "Prices of May"), submits("form[data-step=open]"), sees("#state", "open"))

	ann.does("ann finds the conflict", ann.opensTab("merge-requests"), ann.opens("main .list a"), sees("#conflicts h2", "1 conflict"),
		sees("legend", "companies › ACM › Price $"), sees(".side:first-child", "12.75"), sees(".side:first-child .who", "ann"), sees(".side:first-child q", "As quoted "+markup),
		sees(".side:last-child", "13.10"), sees(".side:last-child .who", "ben"), sees(".changes", "Graz → Linz"))
	ann.reviews("3-request", conflict)
	ann.passesAxe("the request")
	ann.does("she takes the new price, and merges", clicks("#conflicts input[value=theirs]"), submits(finish, "ACM › Price $"), sees("#state", "merged"), sees(".changes", "12.75 → 13.10"))
	ann.reviews("4-merged-request", changedRow)

	ann.does("the first import cannot be reverted any more", ann.opensTab("history"), ann.followsLine("ann imported"), ann.opens("#revert"),
		sees("legend", "ACM"), sees(".side .who", "ben"), until(`!document.querySelector("`+revert+`")`))
	ann.reviews("5-refused-revert", conflict)
	ann.does("the import is one change", ann.opensTab("history"), ann.followsLine("ben imported"), sees("tr.new", "Turin"), sees("tr.removed", "Crane"))
	ann.reviews("6-import", changedRow)
	ann.does("she finds the merge", ann.opensTab("history"), ann.followsLine("ann merged request 1"), sees(".merged", "ben imported"))
	ann.reviews("7-merge", changedRow)
	ann.does("she sees what a revert would undo", ann.opens("#revert"), sees("tr.new", "Crane"), sees(".changes", "13.10 → 12.75"))
	ann.reviews("8-revert", changedRow)
	ann.does("she reverts it", submits(revert), sees("h1", "ann reverted a change"))

	ann.does("she downloads a workbook", chromedp.Navigate(ledger+table), clicks(`a[href*=".xlsx"]`))
	if got, want := ann.downloadedWorkbook(), strings.Replace(aprilsList, "12.50", "12.75", 1); got != want {
		t.Errorf("the workbook has\n%swant\n%s", got, want)
	}

	ann.does("she requires review", chromedp.Navigate(ledger+"/settings"), submits("form[data-change=require-review]"), sees(".chip", "requires review"))
	ben.does("ben asks to revert the revert", chromedp.Navigate(ledger+"/history"), ben.followsLine("ann reverted"), ben.opens("#revert"), submits(revert), sees("h1", "#2"))
	ann.does("ann merges that", chromedp.Navigate(ledger+"/merge-requests/2"), submits(finish), sees("#state", "merged"), sees(".changes", "12.75 → 13.10"))
}

// followsLine opens the line of the history that has a text.
func (u browserUser) followsLine(text string) step {
	marks := fmt.Sprintf(`!!([...document.querySelectorAll(".log .what")].find(e => e.innerText.includes(%q)).id = "line")`, text)
	return inOrder(until(marks), u.opens("#line"))
}

// reviews checks a page that shows a change: its first conflict or row needs no scrolling on a laptop, it fits a phone, and it shows no
// generated name.
func (u browserUser) reviews(name, first string) {
	u.Helper()
	u.does(name+" on a phone", chromedp.EmulateViewport(390, 800), until(`document.documentElement.scrollWidth <= 390`), savesScreenshot(name+"-phone"))
	u.does(name+" on a laptop", chromedp.EmulateViewport(1280, 800), until("scrollTo(0, 0), true"), savesScreenshot(name), staysText(),
		until(fmt.Sprintf(`(box => box.height > 0 && box.bottom <= 800)(document.querySelector(%q).getBoundingClientRect())`, first)),
		until(`!/companies\.companies|load_|remove_|UPDATE/.test(document.querySelector(".change").innerText)`))
}

// savesScreenshot does nothing unless AERGO_SCREENSHOTS names a folder.
func savesScreenshot(name string) step {
	return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		dir := os.Getenv("AERGO_SCREENSHOTS")
		if dir == "" {
			return nil
		}
		if _, err := until("scrollTo(0, 0), true")(ctx, t); err != nil {
			return err
		}
		picture, err := cdp.Call(ctx, t, page.CaptureScreenshot, page.CaptureScreenshotParams{})
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(dir, name+".png"), picture.Data, 0o600)
	})
}

// downloadedWorkbook waits for a workbook, and returns its first sheet as lines with commas.
func (u browserUser) downloadedWorkbook() string {
	u.Helper()
	book, err := excelize.OpenFile(u.awaitsDownload("*.xlsx"))
	if err != nil {
		u.Fatal(err)
	}
	defer book.Close()
	rows, err := book.GetRows(book.GetSheetName(0))
	if err != nil {
		u.Fatal(err)
	}

	var text strings.Builder
	for _, row := range rows {
		text.WriteString(strings.Join(row, ",") + "\n")
	}
	return text.String()
}
