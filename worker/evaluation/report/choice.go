package report

import (
	"fmt"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"

	"pupil/internal/job/wire"
)

// drawChoice plots a run's models by their scores and mean times. Its title is their table. It returns nil unless two have a score of the same kind.
func drawChoice(c *wire.Choice) (*chart, error) {
	if c == nil || len(c.Models) < 2 {
		return nil, nil
	}
	p := plot.New()
	p.Add(plotter.NewGrid())
	_, measure := c.Models[len(c.Models)-1].Share()
	shapes := []draw.GlyphDrawer{draw.CircleGlyph{}, draw.BoxGlyph{}, draw.PyramidGlyph{}}
	shown := 0
	for _, o := range c.Models {
		share, own := o.Share()
		if share == nil || own != measure {
			continue
		}
		dot, err := plotter.NewScatter(plotter.XYs{{X: o.Milliseconds, Y: 100 * *share}})
		if err != nil {
			return nil, fmt.Errorf("plot the model %s: %w", o.Model, err)
		}
		dot.GlyphStyle = draw.GlyphStyle{Color: colours[shown%len(colours)], Shape: shapes[shown%len(shapes)], Radius: vg.Points(4)}
		p.Add(dot)
		p.Legend.Add(o.Model, dot)
		shown++
	}
	if shown < 2 {
		return nil, nil
	}
	p.X.Label.Text, p.Y.Label.Text = "ms per image, on average", "% "+measure
	p.X.Min, p.X.Max = 0, 1.1*p.X.Max
	p.Y.Min, p.Y.Max = max(0, p.Y.Min-max(4, p.Y.Max-p.Y.Min)), min(100, p.Y.Max+1) // The legend goes below the dots.
	svg, err := asSVG(p)
	return &chart{c.Table(), svg}, err
}
