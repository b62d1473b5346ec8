package report

import (
	"bytes"
	"fmt"
	"html/template"
	"image/color"
	"slices"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"gonum.org/v1/plot/vg/vgsvg"

	"pupil/internal/base/subset"
	"pupil/internal/task/comparison"
)

// chart is a plot as SVG.
type chart struct {
	Title string
	SVG   template.HTML
}

// colours of the networks, distinguishable with colour blindness (Okabe and Ito 2008).
var colours = []color.Color{
	color.RGBA{0, 114, 178, 255}, color.RGBA{213, 94, 0, 255}, color.RGBA{0, 158, 115, 255}, color.RGBA{204, 121, 167, 255},
}

const (
	width  = 12 * vg.Centimeter
	height = 8 * vg.Centimeter
	margin = 12 // for labels that end at the axes' ends
)

// kind says how a chart looks.
type kind int

const (
	rising kind = iota
	falling
	logarithmic // rising, with a logarithmic x axis
	trade       // rising, from 0 to 100 on both axes
)

// strengths are the ticks of a falling chart.
var strengths = plot.ConstantTicks{{Value: 0, Label: "none"}, {Value: 1, Label: "1"}, {Value: 2, Label: "2"}, {Value: 3, Label: "3"}, {Value: 4, Label: "4"}, {Value: 5, Label: "5"}}

// fifths are the ticks of a trade chart.
var fifths = plot.ConstantTicks{{Value: 0, Label: "0"}, {Value: 20, Label: "20"}, {Value: 40, Label: "40"}, {Value: 60, Label: "60"}, {Value: 80, Label: "80"}, {Value: 100, Label: "100"}}

// series is a network's line in a chart.
type series struct {
	name   string
	points plotter.XYs
	marks  plotter.XYs // the points that get a dot; nil: all
}

func (r *Report) charts() ([]chart, error) {
	var out []chart
	add := func(title, x, y string, k kind, lines []series) error {
		if !slices.ContainsFunc(lines, func(s series) bool { return len(s.points) > 0 }) {
			return nil
		}
		svg, err := drawn(x, y, k, lines)
		out = append(out, chart{title, svg})
		return err
	}
	neighbours := r.each(func(n Network) (xy plotter.XYs) {
		for _, k := range n.Measures.KNN {
			xy = append(xy, plotter.XY{X: float64(k.K), Y: 100 * k.Top1})
		}
		return xy
	})
	if err := add("Nearest neighbours", "k", "top-1, %", rising, neighbours); err != nil {
		return nil, err
	}
	verified := r.each(func(n Network) (xy plotter.XYs) {
		for _, p := range n.Measures.Verification.Curve {
			xy = append(xy, plotter.XY{X: p[0], Y: 100 * p[1]})
		}
		return xy
	})
	if err := add("Pair verification", "false accept rate", "accepted, %", logarithmic, verified); err != nil {
		return nil, err
	}
	for _, kind := range r.kinds() {
		lines := r.each(func(n Network) plotter.XYs {
			if len(n.Measures.Robustness) == 0 {
				return nil
			}
			xy := plotter.XYs{{X: 0, Y: 100 * n.Measures.Probe.Top1}}
			for _, c := range n.Measures.Robustness {
				if c.Kind == kind {
					xy = append(xy, plotter.XY{X: float64(c.Strength), Y: 100 * c.Probe})
				}
			}
			return xy
		})
		if err := add("Linear probe under "+kind, "strength", "top-1, %", falling, lines); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// each is a series for each network.
func (r *Report) each(points func(n Network) plotter.XYs) (out []series) {
	for _, n := range r.Networks {
		out = append(out, series{name: n.Role, points: points(n)})
	}
	return out
}

// Curve is that of a model, which has a name if there are several. It may be nil.
type Curve struct {
	Name string
	*comparison.Curve
}

// drawCurves draws recall against false alarms, with a dot at each model's operating point. It returns nil unless all have a curve, for the same class.
func drawCurves(curves []Curve) (*chart, error) {
	const most = 500 // points of a line
	if len(curves) == 0 || slices.ContainsFunc(curves, func(c Curve) bool { return c.Curve == nil || c.Class != curves[0].Class }) {
		return nil, nil
	}
	xys := func(points ...comparison.Point) (all plotter.XYs) {
		for _, p := range points {
			all = append(all, plotter.XY{X: 100 * p.FalseAlarms, Y: 100 * p.Recall})
		}
		return all
	}
	var lines []series
	for _, c := range curves {
		lines = append(lines, series{c.Name, xys(append(subset.Spread(c.Points, most), c.Points[len(c.Points)-1])...), xys(c.Operating)})
	}
	c := curves[0]
	svg, err := drawn("false alarms, % of "+c.Other, "recall, % of "+c.Class, trade, lines)
	return &chart{fmt.Sprintf("A lower threshold finds more of %s, and flags more of %s. The dot marks the operating point, which --min-recall moves.", c.Class, c.Other), svg}, err
}

func drawn(x, y string, k kind, lines []series) (template.HTML, error) {
	p := plot.New()
	p.X.Label.Text, p.Y.Label.Text = x, y
	p.Legend.Top = k == falling // the corner where no line is
	p.Add(plotter.NewGrid())
	for i, s := range lines {
		if len(s.points) == 0 {
			continue
		}
		line, points, err := plotter.NewLinePoints(s.points)
		if err != nil {
			return "", fmt.Errorf("plot %s: %w", s.name, err)
		}
		line.Color, line.Width = colours[i%len(colours)], vg.Points(1.6)
		points.Color, points.Shape, points.Radius = line.Color, draw.CircleGlyph{}, vg.Points(2)
		if s.marks != nil {
			points.XYs, points.Radius = s.marks, vg.Points(4)
		}
		p.Add(line)
		if k != logarithmic {
			p.Add(points)
		}
		if s.name != "" {
			p.Legend.Add(s.name, line)
		}
	}
	if k == falling {
		p.X.Tick.Marker = strengths
	}
	if k == trade {
		p.X.Tick.Marker, p.Y.Tick.Marker = fifths, fifths
	}
	if k == logarithmic && p.X.Min > 0 && p.X.Max > p.X.Min {
		p.X.Scale, p.X.Tick.Marker = plot.LogScale{}, plot.LogTicks{Prec: -1}
	}
	return asSVG(p)
}

func asSVG(p *plot.Plot) (template.HTML, error) {
	canvas := vgsvg.New(width, height)
	p.Draw(draw.Crop(draw.New(canvas), 0, -margin, 0, -margin))
	var b bytes.Buffer
	if _, err := canvas.WriteTo(&b); err != nil {
		return "", err
	}
	svg := b.Bytes()
	return template.HTML(svg[max(0, bytes.Index(svg, []byte("<svg"))):]), nil // without the XML prologue
}
