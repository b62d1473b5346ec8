//go:build linux

package main

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pupil/internal/job"
)

// The area of a chart, in pixels.
const chartLeft, chartWidth, chartBottom, chartHeight = 56.0, 560.0, 250.0, 205.0

// chart has accuracies over a logarithmic axis.
type chart struct {
	canvas
	t                      *testing.T
	first, last, low, high float64
}

// newChart draws the axes: from the first tick to the last value, and from a low to a high accuracy.
func newChart(t *testing.T, title, axis string, ticks []float64, last, low, high float64) *chart {
	c := &chart{t: t, first: ticks[0], last: last, low: low, high: high}
	c.add(`<svg xmlns="http://www.w3.org/2000/svg" width="640" viewBox="0 0 640 300" font-family="Helvetica, Arial, sans-serif" font-size="13" fill="%s">`, plotGrey)
	c.add("<title>%s</title>", title)
	for score := low; score <= high; score += (high - low) / 5 {
		y := c.y(result{Score: fmt.Sprint(score)})
		c.line(chartLeft, y, chartLeft+chartWidth, y, `stroke="`+plotGrey+`" opacity="0.25"`)
		c.text(chartLeft-8, y+4.5, "end", fmt.Sprint(score, "%"))
	}
	for _, tick := range ticks {
		c.text(c.x(tick), chartBottom+19, "middle", tick)
	}
	c.text(chartLeft+chartWidth/2, chartBottom+40, "middle", axis)
	return c
}

func (c *chart) x(v float64) float64 { return chartLeft + chartWidth*logPosition(v, c.first, c.last) }

func (c *chart) y(r result) float64 {
	score, _ := strconv.ParseFloat(strings.TrimSuffix(r.Score, earlier), 64)
	if score < c.low || score > c.high {
		c.t.Errorf("the plot has no room for the score %q", r.Score)
	}
	return chartBottom - chartHeight*(score-c.low)/(c.high-c.low)
}

// plotCosts draws the accuracy of each model of the runs with --best on a dataset against its time for an image. A line joins the models of a run.
func (all results) plotCosts(t *testing.T, dataset string) []byte {
	c := newChart(t, "Accuracy on the "+dataset+" against the time for an image", "milliseconds per image, on one core", logTicks(2, 200), 200, 70, 95)
	colours, drawn := []string{"#2aa198", "#2f81f7", "#b58900"}, map[[2]float64]bool{}
	for i, run := range all.where(func(r result) bool { return r.Dataset == dataset && r.Model == job.BestStudent }) {
		flags, colour, points := fmt.Sprint("--best --minutes ", run.Minutes, figure(" --max-ms %g", run.MaxMS)), colours[i%len(colours)], ""
		if strings.HasSuffix(run.Score, earlier) {
			flags += " (earlier recipe)"
		}
		c.add(`<text x="%.1f" y="20.5" fill="%s">● %s</text>`, chartLeft+250*float64(i), colour, flags)
		for _, run.Model = range []string{job.BestStudent, job.BestCascade, job.BestTeacher} {
			if r := all.of(run.subject); r.Score != "" {
				x, y := c.x(r.MS), c.y(r)
				if !drawn[[2]float64{x, y}] { // choices for one run share their student
					c.add(`<circle cx="%.1f" cy="%.1f" r="5" fill="%s"/>`, x, y, colour)
					c.text(x, y+20, "middle", r.Model)
				}
				drawn[[2]float64{x, y}] = true
				points += fmt.Sprintf("%.1f,%.1f ", x, y)
			}
		}
		c.add(`<polyline points="%s" fill="none" stroke="%s" stroke-dasharray="2 4"/>`, points, colour)
	}
	c.add("</svg>")
	return c.Bytes()
}

// plotForms draws the mean score of each model of the attempts from withForms against its mean time.
func (all attempts) plotForms(t *testing.T) []byte {
	peer := all.meanForm(inPyTorch)
	low := math.Round(peer.Score) - 2
	c := newChart(t, "The mean score on whole sets against the time from a file to its answer", "milliseconds per image, on one core", []float64{1, 2, 3, 4, 5, 6, 7, 8}, 9, low, low+5)
	labels := map[string]string{inPyTorch: "PyTorch's fine-tune in OpenVINO", peerAt(160): "at 160 pixels", runForm: "default", job.BestStudent: "student alone"}
	for _, name := range append([]string{inPyTorch, peerAt(160)}, pupilForms...) {
		f, colour, below := all.meanForm(name), "#2f81f7", 20.0
		if slices.Contains(peerSizes, name) {
			colour = "#b58900"
		} else if name == job.BestInt8 || name == job.BestQuicker { // These lie next to the default and the peer.
			below = -11
		}
		x, y := c.x(f.MS), c.y(result{Score: fmt.Sprint(f.Score)})
		c.add(`<circle cx="%.1f" cy="%.1f" r="5" fill="%s"/>`, x, y, colour)
		c.text(x, y+below, "middle", cmp.Or(labels[name], name))
	}
	c.add(`<text x="%.1f" y="20.5" fill="#2f81f7">● Pupil's models, from one run of ten minutes on each of %d sets</text>`, chartLeft, len(all))
	c.add("</svg>")
	return c.Bytes()
}
