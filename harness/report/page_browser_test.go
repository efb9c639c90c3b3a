//go:build slow

package report

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// requireBrowser makes a missing browser an error, as CI wants it.
const requireBrowser = "SLOTDIFF_REQUIRE_BROWSER"

// browser is a tab that shows pages from disk.
type browser struct {
	t   *testing.T
	ctx context.Context

	mu       sync.Mutex
	trouble  []string // errors that the page logged
	requests []string
}

// This tests the page in a real browser.
func TestBrowser(t *testing.T) {
	b := openBrowser(t)
	for _, c := range []struct {
		name string
		test func(*testing.T, *browser)
	}{{"big", browseBigReport}, {"addresses", browseAddresses}, {"controls", browseControls}, {"readable", browseReadable}} {
		t.Run(c.name, func(t *testing.T) {
			b.t = t
			c.test(t, b)
		})
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, r := range b.requests {
		if r != "about:blank" && !strings.HasPrefix(r, "file://") {
			t.Errorf("a page asks for %s", r)
		}
	}
	if len(b.requests) == 0 || len(b.trouble) > 0 {
		t.Errorf("%d requests, and the browser says: %s", len(b.requests), b.trouble)
	}
}

// openBrowser starts a browser that reaches nothing but files.
func openBrowser(t *testing.T) *browser {
	t.Helper()
	var why strings.Builder
	cmd := exec.CommandContext(t.Context(), "bash", "../../.ci/browser")
	cmd.Stderr = &why
	path, err := cmd.Output()
	if err != nil {
		reason := strings.TrimSpace(why.String() + " " + err.Error())
		if os.Getenv(requireBrowser) != "" {
			t.Fatal(reason)
		}
		t.Skip(reason)
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:], // without background networking
		chromedp.ExecPath(strings.TrimSpace(string(path))),
		chromedp.NoSandbox, // the pages are ours, and containers have no sandbox
		chromedp.Flag("disable-component-update", true),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND"),
	)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	ctx, cancel = chromedp.NewExecAllocator(ctx, options...)
	t.Cleanup(cancel)
	ctx, cancel = chromedp.NewContext(ctx)
	t.Cleanup(cancel)
	b := &browser{t: t, ctx: ctx}
	b.do(chromedp.Func(func(ctx context.Context, _ *chromedp.Target) error {
		_, err := chromedp.Call(ctx, network.Enable, network.EnableParams{})
		return err
	}))
	if err := chromedp.Listen(ctx, b.listen); err != nil {
		t.Fatal(err)
	}
	return b
}

func (b *browser) listen(event any) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch e := event.(type) {
	case *runtime.EventExceptionThrown:
		b.trouble = append(b.trouble, fmt.Sprintf("%s %+v", e.ExceptionDetails.Text, e.ExceptionDetails.Exception))
	case *log.EventEntryAdded:
		b.trouble = append(b.trouble, e.Entry.Text)
	case *network.EventRequestWillBeSent:
		b.requests = append(b.requests, e.Request.URL)
	}
}

func (b *browser) do(steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	if err := chromedp.Do(b.ctx, steps...); err != nil {
		b.t.Fatal(err)
	}
}

// look sets the window width, the color scheme and whether scripts run.
func (b *browser) look(width int64, scheme string, scripts bool) {
	b.t.Helper()
	b.do(chromedp.EmulateViewport(width, 800), chromedp.Func(func(ctx context.Context, _ *chromedp.Target) error {
		media := []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}
		if _, err := chromedp.Call(ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: media}); err != nil {
			return err
		}
		_, err := chromedp.Call(ctx, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: !scripts})
		return err
	}))
}

// open loads a page at a URL fragment.
func (b *browser) open(file, address string) {
	b.t.Helper()
	u := url.URL{Scheme: "file", Path: file, Fragment: address}
	b.do(chromedp.Navigate("about:blank"), chromedp.Navigate(u.String()))
}

func eval[T any](b *browser, expression string) T {
	b.t.Helper()
	v, err := chromedp.Run(b.ctx, chromedp.Evaluate[T](expression))
	if err != nil {
		b.t.Fatalf("%s: %v", expression, err)
	}
	return v
}

func writePage(t *testing.T, fails int) string {
	t.Helper()
	return setuptest.Write(t, filepath.Join(t.TempDir(), "report.html"), pageOf(many(fails)))
}

// seen lists the cases and causes that are expanded on the screen.
const seen = `[...document.querySelectorAll(".body")].filter(e => e.checkVisibility()).map(e => e.id)`

// A page of 473 failures is small, and shows them closed.
func browseBigReport(t *testing.T, b *browser) {
	file := writePage(t, 473)
	if info, err := os.Stat(file); err != nil || info.Size() > 5<<20 {
		t.Errorf("the page has %d bytes: %v", info.Size(), err)
	}
	b.look(1280, "light", true)
	b.open(file, "")
	if n := eval[int](b, `document.querySelectorAll("*").length`); n > 60_000 {
		t.Errorf("the page has %d elements", n)
	}
	if n := eval[int](b, `[...document.querySelectorAll("*")].filter(e => e.checkVisibility()).length`); n > 1000 {
		t.Errorf("%d elements are shown before anything is opened", n)
	}
	if got := eval[[]string](b, seen); len(got) != 0 {
		t.Errorf("open from the start: %s", got)
	}
	top := eval[[]string](b, `[...document.querySelectorAll("h1, h2, .tally")].filter(e => e.checkVisibility() && e.getBoundingClientRect().top < innerHeight).map(e => e.localName)`)
	if want := []string{"h1", "h2", "h2", "table"}; !slices.Equal(top, want) {
		t.Errorf("the first screen has %s, want %s", top, want)
	}
	first := eval[string](b, `document.querySelector(".causes summary").innerText`)
	if !strings.Contains(first, "crash") {
		t.Errorf("the first cause is no crash: %s", first)
	}
}

// A URL fragment or a link expands its target, with and without scripts.
func browseAddresses(t *testing.T, b *browser) {
	file := writePage(t, 20)
	const name = "failover/what_number_9_of_the_cases_is_about"
	const cause = "cause/target-crash-crash-in-clusterloadconfig"
	for _, scripts := range []bool{true, false} {
		b.look(1280, "light", scripts)
		for _, address := range []string{name, cause} {
			b.open(file, address)
			if got := eval[[]string](b, seen); !slices.Equal(got, []string{address}) {
				t.Errorf("scripts %v: #%s opens %s", scripts, address, got)
			}
			top := eval[float64](b, `document.querySelector(":target").getBoundingClientRect().top`)
			if top < 0 || top > 800 {
				t.Errorf("scripts %v: #%s is at %g of 800", scripts, address, top)
			}
		}
		b.do(chromedp.Click(chromedp.CSS(":target a")))
		if got := eval[[]string](b, seen); len(got) != 2 || got[0] != cause {
			t.Errorf("scripts %v: the link of a cause opens %s", scripts, got)
		}
	}
}

// The search field, the filter and the copy button work, also by keyboard.
func browseControls(t *testing.T, b *browser) {
	b.look(1280, "light", true)
	b.open(writePage(t, 20), "")
	const cases = `[...document.querySelectorAll(".case")].filter(e => e.checkVisibility()).length`
	b.do(chromedp.SendKeys(chromedp.CSS("#search"), "number_9_ failover"))
	if n := eval[int](b, cases); n != 1 {
		t.Errorf("the search shows %d cases", n)
	}
	if got := eval[string](b, `document.getElementById("status").textContent`); got != "1 case" {
		t.Errorf("the search says %q", got)
	}
	b.do(chromedp.SendKeys(chromedp.CSS("#search"), "x"))
	if n := eval[int](b, cases); n != 0 {
		t.Errorf("a search for nothing there shows %d cases", n)
	}
	b.open(eval[string](b, "location.pathname"), "")
	eval[any](b, `document.querySelectorAll(".area").forEach(e => e.open = true)`)
	for _, c := range []struct {
		id   string
		want int
	}{{"f-changed", 20}, {"f-same", 16}, {"f-all", 36}} {
		b.do(chromedp.Click(chromedp.CSS(`label:has(#` + c.id + `)`)))
		if n := eval[int](b, cases); n != c.want {
			t.Errorf("%s shows %d cases, want %d", c.id, n, c.want)
		}
	}
	b.do(chromedp.Focus(chromedp.CSS(".causes summary")), chromedp.KeyEvent("\r"))
	if got := eval[[]string](b, seen); len(got) != 1 {
		t.Errorf("Enter on a cause opens %s", got)
	}
	b.do(chromedp.KeyEvent("\t"), chromedp.KeyEvent("\t"))
	if got := eval[string](b, `document.activeElement.textContent`); got != "copy" {
		t.Fatalf("the keyboard reaches %q behind the first case, not the copy button", got)
	}
	eval[any](b, `document.addEventListener("copy", e => window.copied = getSelection().toString())`)
	eval[any](b, `navigator.clipboard.writeText = async text => { window.copied = text }`)
	b.do(chromedp.KeyEvent("\r"))
	if got := eval[string](b, "window.copied"); !strings.HasPrefix(got, "slotdiff replay bus/") || strings.Contains(got, "\n") {
		t.Errorf("copied %q", got)
	}
}

// Everything fits on a phone, is legible in both color schemes, and has a name for screen readers.
func browseReadable(t *testing.T, b *browser) {
	file := writePage(t, 20)
	for _, width := range []int64{390, 1280} {
		for _, scheme := range []string{"light", "dark"} {
			b.look(width, scheme, true)
			b.open(file, "")
			eval[any](b, `document.querySelectorAll("details").forEach(e => e.open = true)`)
			name := fmt.Sprintf("%d, %s", width, scheme)
			if wide := eval[[]string](b, tooWide); len(wide) > 0 {
				t.Errorf("%s: wider than the window: %s", name, wide)
			}
			if faint := eval[[]string](b, tooFaint); len(faint) > 0 {
				t.Errorf("%s: less contrast than 4.5: %s", name, faint)
			}
		}
	}
	nameless := eval[[]string](b, `[...document.querySelectorAll("a, button, summary, input, table th, svg")]
		.filter(e => !(e.ariaLabel || e.textContent || e.labels?.[0]?.textContent || "").trim()).map(e => e.outerHTML)`)
	if len(nameless) > 0 {
		t.Errorf("without a name: %s", nameless)
	}
}

const tooWide = `[...document.querySelectorAll("main *")]
	.filter(e => e.checkVisibility() && !e.closest("svg, .hidden") && e.getBoundingClientRect().right > innerWidth + 1)
	.map(e => e.outerHTML.slice(0, 80)).slice(0, 5)`

// tooFaint finds text with too little contrast (WCAG 2, AA).
const tooFaint = `(() => {
	const parts = c => (c.match(/[\d.]+/g) || []).map(Number);
	const light = c => { const [r, g, b] = parts(c).map(v => (v /= 255) <= .04045 ? v / 12.92 : ((v + .055) / 1.055) ** 2.4); return .2126 * r + .7152 * g + .0722 * b; };
	const behind = e => { for (; e; e = e.parentElement) { const c = getComputedStyle(e).backgroundColor; if (parts(c)[3] !== 0) return c; } return "rgb(255, 255, 255)"; };
	const out = new Set();
	for (const e of document.querySelectorAll("main *")) {
		if (![...e.childNodes].some(n => n.nodeType === 3 && n.data.trim()) || !e.checkVisibility()) continue;
		const a = light(getComputedStyle(e).color), b = light(behind(e));
		if ((Math.max(a, b) + .05) / (Math.min(a, b) + .05) < 4.5) out.add(e.outerHTML.slice(0, 80));
	}
	return [...out].slice(0, 5);
})()`
