package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/dom"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
)

// A step is something that a person does in a browser. Each step finds its element by a script in the page. The selectors of
// chromedp remember nodes by their ids, which become invalid when a page leads on to the next one by itself.
type step = chromedp.Action[chromedp.Void]

func until(condition string) step {
	return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		is := chromedp.Evaluate[bool](condition)
		for end := time.Now().Add(30 * time.Second); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
			if ok, err := is(ctx, t); ok && err == nil {
				return nil
			}
		}
		return fmt.Errorf("this does not become true: %s", condition)
	})
}

// sees waits until an element has a text. The page may change meanwhile.
func sees(selector, text string) step {
	return until(fmt.Sprintf("[...document.querySelectorAll(%q)].some(e => e.innerText.includes(%q))", selector, text))
}

// shows waits until a picture has arrived.
func shows(selector string) step {
	return until(fmt.Sprintf("document.querySelector(%q)?.naturalWidth > 0", selector))
}

// finds waits until the page has an element, visible or not.
func finds(selector string) step {
	return until(fmt.Sprintf("!!document.querySelector(%q)", selector))
}

// reaches waits until a mouse could hit the element e, and then runs a script.
func reaches(selector, script string) step {
	return until(fmt.Sprintf(`(e => {
		if (!e || document.readyState != "complete") return false
		e.scrollIntoView({block: "center", inline: "center", behavior: "instant"})
		const box = e.getClientRects()[0]
		if (!box || !e.contains(document.elementFromPoint(box.x + box.width/2, box.y + box.height/2))) return false
		%s
		return true
	})(document.querySelector(%q))`, script, selector))
}

func clicks(selector string) step { return reaches(selector, "e.click()") }

// presses presses the button of a form.
func presses(form string) step { return clicks(form + " button:enabled") }

// submits presses the button of a form, reads some texts in the dialog, and signs.
func submits(form string, texts ...string) step {
	steps := []step{presses(form)}
	for _, text := range texts {
		steps = append(steps, sees("dialog.sign", text))
	}
	return inOrder(append(steps, clicks("dialog.sign [value=sign]"))...)
}

// inOrder joins steps.
func inOrder(steps ...step) step {
	return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		for _, do := range steps {
			if _, err := do(ctx, t); err != nil {
				return err
			}
		}
		return nil
	})
}

// types replaces the text of a field.
func types(selector, text string) step {
	return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		_, err := reaches(selector, "e.focus(); e.select()")(ctx, t)
		if err == nil {
			_, err = chromedp.KeyEvent(text)(ctx, t)
		}
		return err
	})
}

// chooses gives a file to a field.
func chooses(selector, file string) step {
	return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		if _, err := finds(selector)(ctx, t); err != nil {
			return err
		}
		field, err := chromedp.Evaluate[*runtime.RemoteObject](fmt.Sprintf("document.querySelector(%q)", selector))(ctx, t)
		if err == nil {
			_, err = cdp.Call(ctx, t, dom.SetFileInputFiles, dom.SetFileInputFilesParams{Files: []string{file}, ObjectID: field.ObjectID})
		}
		return err
	})
}

// textOf returns the text of an element that is there.
func textOf(selector string) chromedp.Action[string] {
	return chromedp.Evaluate[string](fmt.Sprintf("document.querySelector(%q).innerText", selector))
}

// photograph returns an element that is there as a PNG.
func photograph(selector string) chromedp.Action[[]byte] {
	return func(ctx context.Context, t *chromedp.Target) ([]byte, error) {
		if _, err := reaches(selector, "")(ctx, t); err != nil {
			return nil, err
		}
		clip, err := chromedp.Evaluate[page.Viewport](fmt.Sprintf(`(b => ({x: Math.round(b.x + scrollX), y: Math.round(b.y + scrollY), width: Math.round(b.width), height: Math.round(b.height), scale: 1}))
			(document.querySelector(%q).getBoundingClientRect())`, selector))(ctx, t)
		if err != nil {
			return nil, err
		}
		picture, err := cdp.Call(ctx, t, page.CaptureScreenshot, page.CaptureScreenshotParams{Clip: &clip, CaptureBeyondViewport: new(true)})
		return picture.Data, err
	}
}
