//go:build linux

package main

import (
	"bytes"
	"fmt"
	"html"
	"math"
	"slices"
)

// The layout of the plot, in pixels.
const (
	panelWidth, panelHeight = 250.0, 230.0
	panelGap, rowGap        = 28.0, 78.0
	plotLeft, plotTop       = 72.0, 66.0
)

// The background is transparent, so all colours are of medium brightness.
var plotColours = map[string]string{"pupil": "#2aa198", "pupil-low-rank": "#2f81f7", "ddp": "#b58900", "ddp-powersgd": "#e5534b"}

const plotGrey = "#777f89"

type canvas struct{ bytes.Buffer }

func (c *canvas) add(format string, args ...any) { fmt.Fprintf(c, format+"\n", args...) }

func (c *canvas) text(x, y float64, anchor string, text any) {
	c.add(`<text x="%.1f" y="%.1f" text-anchor="%s">%s</text>`, x, y, anchor, html.EscapeString(fmt.Sprint(text)))
}

func (c *canvas) line(x1, y1, x2, y2 float64, style string) {
	c.add(`<path d="M%.1f %.1fL%.1f %.1f" %s/>`, x1, y1, x2, y2, style)
}

// point draws a circle for Pupil and a square for PyTorch, for readers who cannot tell the colours apart.
func (c *canvas) point(x, y float64, s trainingSystem, hollow bool) {
	fill, radius := plotColours[s.name], 3.5
	if hollow {
		fill = "none"
	}
	if s.peer {
		radius = 0
	}
	c.add(`<rect x="%.1f" y="%.1f" width="7" height="7" rx="%g" fill="%s" stroke="%s" stroke-width="1.4"/>`, x-3.5, y-3.5, radius, fill, plotColours[s.name])
}

func (s trainingSystem) stroke(dashed bool) string {
	style := fmt.Sprintf(`stroke="%s" stroke-width="1.4"`, plotColours[s.name])
	if s.lowRank {
		style = fmt.Sprintf(`stroke="%s" stroke-width="2.6"`, plotColours[s.name])
	}
	if dashed {
		style += ` stroke-dasharray="4 4"`
	}
	return style
}

// svg draws a panel for each link, with logarithmic axes. A second row has the time to accuracy, if that is known.
func (g *grid) svg() []byte {
	var body, file canvas
	x := plotLeft
	for _, s := range g.systems {
		body.line(x, 16, x+26, 16, s.stroke(false))
		body.point(x+13, 16, s, false)
		body.text(x+33, 20.5, "start", s.title)
		x += 64 + 6.8*float64(len(s.title))
	}
	y := g.drawRow(&body, plotTop, "images per second", g.speed)
	y = g.drawRow(&body, y, "seconds to the same accuracy", g.timeToAccuracy)
	body.text(plotLeft, y-12, "start", g.caption)
	body.text(plotLeft, y+6, "start", "Hollow points are computed.")
	file.add(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %g %g" font-family="Helvetica, Arial, sans-serif" font-size="13" fill="%s">`,
		plotLeft+float64(max(3, len(g.links)))*(panelWidth+panelGap), y+18, plotGrey)
	file.add("<title>Training speed by number of machines</title>\n%s</svg>", body.Bytes())
	return file.Bytes()
}

// drawRow draws the values that are not 0, and returns the top of the next row.
func (g *grid) drawRow(out *canvas, top float64, title string, value func(scaleCase) float64) float64 {
	var values []float64
	for c := range g.cells {
		if v := value(c); v > 0 {
			values = append(values, v)
		}
	}
	if len(values) == 0 {
		return top
	}
	ticks, bottom := logTicks(slices.Min(values), slices.Max(values)), top+panelHeight
	y := func(v float64) float64 { return bottom - panelHeight*logPosition(v, ticks[0], ticks[len(ticks)-1]) }
	out.add(`<text transform="translate(16 %.1f) rotate(-90)" text-anchor="middle">%s</text>`, top+panelHeight/2, title)
	for _, tick := range ticks {
		out.text(plotLeft-8, y(tick)+4.5, "end", tick)
	}
	for i, link := range g.links {
		left := plotLeft + float64(i)*(panelWidth+panelGap)
		x := func(n int) float64 {
			return left + 10 + (panelWidth-20)*logPosition(float64(n), float64(g.workers[0]), float64(slices.Max(g.workers)))
		}
		out.add(`<text x="%.1f" y="%.1f" text-anchor="middle" font-weight="bold">%s</text>`, left+panelWidth/2, top-12, linkName(link))
		out.text(left+panelWidth/2, bottom+38, "middle", "machines")
		for _, tick := range ticks {
			out.line(left, y(tick), left+panelWidth, y(tick), `stroke="`+plotGrey+`" opacity="0.25"`)
		}
		for _, n := range g.workers {
			out.text(x(n), bottom+19, "middle", n)
		}
		for _, s := range g.systems {
			var last scaleCase
			for _, n := range g.workers {
				c := scaleCase{s, n, link}
				if value(c) == 0 {
					continue
				}
				if last.workers > 0 {
					out.line(x(last.workers), y(value(last)), x(n), y(value(c)), s.stroke(g.cells[c].computed))
				}
				out.point(x(n), y(value(c)), s, g.cells[c].computed)
				last = c
			}
		}
	}
	return bottom + rowGap
}

// logPosition maps low to 0 and high to 1.
func logPosition(v, low, high float64) float64 {
	if low == high {
		return 0.5
	}
	return math.Log(v/low) / math.Log(high/low)
}

// logTicks returns the shortest run of 1, 2, 5, 10, 20, ... that covers a range.
func logTicks(low, high float64) (ticks []float64) {
	for power := int(math.Floor(math.Log10(low))); ; power++ {
		for _, digit := range []float64{1, 2, 5} {
			tick := digit * math.Pow10(power)
			if tick <= low {
				ticks = nil
			}
			if ticks = append(ticks, tick); tick >= high {
				return ticks
			}
		}
	}
}
