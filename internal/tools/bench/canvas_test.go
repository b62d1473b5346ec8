//go:build linux

package main

import (
	"bytes"
	"fmt"
	"html"
	"math"
)

const plotGrey = "#777f89"

type canvas struct{ bytes.Buffer }

func (c *canvas) add(format string, args ...any) { fmt.Fprintf(c, format+"\n", args...) }

func (c *canvas) text(x, y float64, anchor string, text any) {
	c.add(`<text x="%.1f" y="%.1f" text-anchor="%s">%s</text>`, x, y, anchor, html.EscapeString(fmt.Sprint(text)))
}

func (c *canvas) line(x1, y1, x2, y2 float64, style string) {
	c.add(`<path d="M%.1f %.1fL%.1f %.1f" %s/>`, x1, y1, x2, y2, style)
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
