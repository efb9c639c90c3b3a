package cluster

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"math"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

//go:embed timeline.tmpl
var timelineText string

var timelineTemplate = sync.OnceValue(func() *template.Template { return template.Must(template.New("page").Parse(timelineText)) })

// The geometry of a chart, in pixels.
const (
	chartLeft, plotWidth = 96, 1080
	stepsY               = 22 // the first of three rows of step numbers
	errorsY              = 102
	errorsHeight         = 30
	lostY                = 108
	lanesY               = 130
	laneHeight           = 28
	// letterWidth is that of the labels in the lanes.
	letterWidth = 7
)

// chartBox is a rectangle, a mark or a label.
type chartBox struct {
	X, Y, W, H        float64
	Class, Text, Hint string
}

// chartStep is a row of the table below a chart.
type chartStep struct {
	Number         int
	At, Text, Note string
}

// chartViolation is a failed check, with its time in seconds.
type chartViolation struct {
	Key, At, Detail string
}

type chart struct {
	Side, Server, Figures string
	Violations            []chartViolation
	Height                int
	Ticks, Labels, Boxes  []chartBox
	Marks, Alarms         []chartBox
	Steps                 []chartStep

	scale float64 // pixels for each second
}

// timelinePage draws the runs of one schedule on the target and on the oracle, on one time scale. The HTML page has a lane for each node with
// its role, epoch and faults, and the clients' errors and lost writes above them. It has no scripts and needs no other file.
func timelinePage(title string, schedule []byte, target, oracle *record.Run) []byte {
	span := max(target.Took, oracle.Took, time.Second)
	var b bytes.Buffer
	err := timelineTemplate().Execute(&b, map[string]any{
		"Title": safetext.Line(title), "Schedule": string(schedule), "Width": chartLeft + plotWidth + 24,
		"Charts": []*chart{drawChart("Target", target, span), drawChart("Oracle", oracle, span)},
	})
	if err != nil {
		panic(err) // the template and its data are ours
	}
	return b.Bytes()
}

func drawChart(side string, run *record.Run, span time.Duration) *chart {
	c := &chart{Side: side, Server: run.Server, Height: lanesY + len(run.Lanes)*laneHeight, scale: plotWidth / span.Seconds()}
	c.Figures = fmt.Sprintf("%d operations, %d client errors", run.Operations, len(run.Errors))
	if run.Server == "" {
		c.Figures = "not run"
	} else if run.Complete {
		c.Figures += fmt.Sprintf(", %d acknowledged writes lost", len(run.Lost))
	}
	if run.Recovery > 0 {
		c.Figures += fmt.Sprintf(", recovered in %.1f s", run.Recovery.Seconds())
	}
	if run.Awaited != nil {
		c.Figures += "; given up on a busy machine, at " + safetext.Line(run.Awaited.Error())
	}
	for _, v := range run.Violations {
		key := safetext.Line(v.Name())
		c.Violations = append(c.Violations, chartViolation{key, fmt.Sprintf("%.2f", v.At.Seconds()), safetext.Lines(v.Detail)})
		c.Alarms = append(c.Alarms, chartBox{X: c.x(min(v.At, span)), Text: string(v.Check), Hint: key})
	}
	tick := time.Second + (span / 24).Truncate(time.Second)
	for at := time.Duration(0); at <= span; at += tick {
		c.Ticks = append(c.Ticks, chartBox{X: c.x(at), Text: fmt.Sprintf("%.0f s", at.Seconds())})
	}
	c.Labels = []chartBox{{Y: stepsY + 12, Text: "steps"}, {Y: errorsY - 4, Text: "client errors"}, {Y: lostY + 11, Text: "lost writes"}}
	c.drawClients(run)
	for i := range run.Lanes {
		c.drawLane(&run.Lanes[i], float64(lanesY+i*laneHeight), run.Took)
	}
	c.drawEvents(run)
	return c
}

func (c *chart) x(at time.Duration) float64 {
	return math.Round(10*(chartLeft+at.Seconds()*c.scale)) / 10
}

func (c *chart) width(from, to time.Duration) float64 { return max(1, math.Round(c.x(to)-c.x(from))) }

// drawClients draws the errors as a histogram, and a stroke where writes were lost.
func (c *chart) drawClients(run *record.Run) {
	const column = 4
	count := func(times []time.Duration) (columns [plotWidth/column + 1]int, most int) {
		for _, at := range times {
			i := min(int(c.x(at)-chartLeft)/column, len(columns)-1)
			columns[i]++
			most = max(most, columns[i])
		}
		return columns, most
	}
	errors, most := count(run.Errors)
	lost, _ := count(run.Lost)
	for i := range errors {
		x := float64(chartLeft + i*column)
		if n := errors[i]; n > 0 {
			h := float64(max(2, errorsHeight*n/most))
			c.Boxes = append(c.Boxes, chartBox{X: x, Y: errorsY - h, W: column - 1, H: h, Class: "errors", Hint: fmt.Sprintf("%d errors", n)})
		}
		if n := lost[i]; n > 0 {
			c.Boxes = append(c.Boxes, chartBox{X: x, Y: lostY, W: column - 1, H: 14, Class: "lost", Hint: fmt.Sprintf("%d writes lost", n)})
		}
	}
}

func (c *chart) drawLane(lane *record.Lane, y float64, end time.Duration) {
	c.Labels = append(c.Labels, chartBox{Y: y + 14, Text: lane.Name})
	for i, change := range lane.Changes {
		until := end
		if i+1 < len(lane.Changes) {
			until = lane.Changes[i+1].At
		}
		long, short := string(change.State), ""
		switch change.State {
		case record.Master:
			long, short = fmt.Sprintf("master, epoch %d", change.Epoch), fmt.Sprintf("e%d", change.Epoch)
		case record.Replica:
			long, short = "replica of "+change.Of, change.Of
		case record.Down, record.Paused:
		}
		b := chartBox{X: c.x(change.At), Y: y, W: c.width(change.At, until), H: 20, Class: string(change.State)}
		b.Hint = fmt.Sprintf("%s: %s from %.2f s", lane.Name, long, change.At.Seconds())
		for _, text := range []string{short, long} {
			if float64(len(text)*letterWidth+6) <= b.W {
				b.Text = text
			}
		}
		c.Boxes = append(c.Boxes, b)
	}
}

// drawEvents numbers the steps. A series of delays or of bus cuts is one step, and waits are left out.
func (c *chart) drawEvents(run *record.Run) {
	previous := ""
	for _, ev := range run.Events {
		verb, _, _ := strings.Cut(ev.Text, " ")
		if verb == "wait" {
			continue
		}
		if (verb == "delay" || verb == "cut-bus") && previous == verb {
			c.Steps[len(c.Steps)-1].Text += "\n" + ev.Text
		} else {
			n := len(c.Steps) + 1
			c.Steps = append(c.Steps, chartStep{n, fmt.Sprintf("%.2f", ev.At.Seconds()), ev.Text, safetext.Line(ev.Note)})
			c.Marks = append(c.Marks, chartBox{X: c.x(ev.At), Y: float64(stepsY + 8 + (n-1)%3*16), Text: strconv.Itoa(n), Hint: ev.Text})
		}
		previous = verb
		for _, node := range ev.Nodes {
			y := float64(lanesY + node*laneHeight)
			if ev.Impairs {
				class := "cut"
				if verb == "delay" || verb == "lag" {
					class = "slow"
				}
				c.Boxes = append(c.Boxes, chartBox{X: c.x(ev.At), Y: y + 20, W: c.width(ev.At, min(ev.Until, run.Took)), H: 4, Class: class, Hint: ev.Text})
			} else if ev.Note == "" {
				c.Boxes = append(c.Boxes, chartBox{X: c.x(ev.At) - 1, Y: y - 2, W: 3, H: 24, Class: "hit", Hint: ev.Text})
			}
		}
	}
}
