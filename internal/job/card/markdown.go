package card

import (
	"bytes"
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"pupil/augment"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/stamp"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
	"pupil/internal/net/nn"
	"pupil/internal/task"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/origin"
)

//go:embed card.md.tmpl
var layout string

// Text from outside reaches the front matter only through quote, whose escapes are also YAML's, and the Markdown only through code or line.
var markdown = template.Must(template.New(File).Funcs(template.FuncMap{
	"quote": strconv.Quote, "code": code, "cell": cell, "line": plain.Text, "count": plural.Count[int], "recall": confidence.Percent,
	"alarms": alarms, "slug": func(name string) string { return strings.ToLower(strings.Join(strings.Fields(name), "_")) },
	"decimal": func(x float64) string { return strconv.FormatFloat(x, 'f', 6, 64) },
}).Parse(layout))

// Markdown returns the text of the card, with a stamp that shows whether it has been edited since.
func (c *Card) Markdown() ([]byte, error) {
	var text bytes.Buffer
	if err := markdown.Execute(&text, c.page()); err != nil {
		return nil, fmt.Errorf("word the model's card: %w", err)
	}
	return stamp.HTML.Add(text.Bytes()), nil
}

// page is what the template shows.
type page struct {
	Summary
	Measurement
	task.Description
	Noun string // for one of the Rows

	Facts                Facts // with the head's command, and the provenance from wherever it is known
	Config               nn.ModelConfig
	Licence, LicenceName string   // as the hub words them
	Bases                []string // the repositories that the weights come from
	FromRandom           bool

	Input      string
	Parameters int
	Stages     []string // sentences about how it answers
	Rows       []row
	Withheld   int // classes whose names may be those of people
	Recalls    []confidence.Point
	Unmet      bool // the model has recalls that it cannot give
	Calibrated int  // images
	HeadImages int
}

// row is a class with its name.
type row struct {
	Name string
	Class
}

// features describes a model without a classifier.
var features = task.Description{Pipeline: "image-feature-extraction", Answer: "features, by which images can be compared"}

func (c *Card) page() page {
	m := c.model
	p := page{Summary: c.Summary, Facts: c.facts, Description: features, Config: m.Config, Input: c.input(), Stages: c.stages(), FromRandom: true}
	p.Facts.Provenance = cmp.Or(m.Config.Provenance, c.facts.Provenance)
	p.Licence, p.LicenceName = c.Origin.CardLicence()
	for _, s := range c.Origin {
		if repository, onHub := strings.CutPrefix(s.Name, hubref.Scheme); onHub && s.Role == origin.Weights && !slices.Contains(p.Bases, repository) {
			p.Bases = append(p.Bases, repository)
		}
		p.FromRandom = p.FromRandom && s.Role != origin.Weights
	}
	for _, l := range m.Network.Layers() {
		p.Parameters += l.Parameters
	}
	if own := c.own(); own != nil {
		p.Measurement = *own
	}
	if h := c.facts.About(c.head()); h != nil {
		if p.Measurement = h.Measurement; h.Command != "" {
			p.Facts.Commands = append(slices.Clip(c.facts.Commands), h.Command)
		}
	}
	if c.classifier != nil {
		c.addClassifier(&p)
	}
	return p
}

func (c *Card) addClassifier(p *page) {
	k := c.classifier
	traits := k.Task().Traits()
	p.Description, p.Noun, p.Calibrated = traits.Description, traits.Noun, k.Confidence.Answers()
	p.Unmet = len(k.Recalls()) > 0 && k.Points() == nil
	if k.Head != nil {
		p.HeadImages = len(k.Head.Fitted)
	}
	if _, binned := k.Task().(task.Binned); binned {
		return
	}
	if c.model.ExpectsFaces(k.Head) || c.model.ExpectsFaces(nil) {
		p.Withheld = len(k.Classes)
		return
	}
	p.Recalls = k.Points()
	for i, name := range k.Classes {
		if p.Rows = append(p.Rows, row{Name: name}); len(p.Classes) == len(k.Classes) {
			p.Rows[i].Class = p.Classes[i]
		}
	}
}

// own returns the figures of the network with its own outputs, in the form in which it answers. They are nil if a head answers instead.
func (c *Card) own() *Measurement {
	switch k := c.classifier; {
	case c.head() != nil:
		return nil
	case k != nil && (k.Quick() != nil || k.Cascade() != nil || c.model.Quantized()):
		return c.facts.Staged
	}
	return c.facts.Own
}

// head is nil unless one answers.
func (c *Card) head() *model.Head {
	if c.classifier == nil {
		return nil
	}
	return c.classifier.Head
}

// input says what the network sees of an image.
func (c *Card) input() string {
	config := c.model.Config
	colours, square := "in colour", fmt.Sprintf("%d x %[1]d pixels", config.Size)
	if config.Channels == 1 {
		colours = "in grey"
	}
	switch {
	case c.model.ExpectsFaces(c.head()):
		return fmt.Sprintf("an aligned face of %s, %s", square, colours)
	case config.Decoder > 0:
		return fmt.Sprintf("the whole image %s, with its shorter side at %d pixels", colours, cmp.Or(config.Resize, config.Size))
	case config.Crop == string(augment.CutSquash) && config.Resize == config.Size:
		return fmt.Sprintf("the whole image %s, resized to %s", colours, square)
	}
	return fmt.Sprintf("the middle of the image %s, at %s", colours, square)
}

// stages says what else than one network in float32 the model is.
func (c *Card) stages() (sentences []string) {
	add := func(holds bool, sentence string) {
		if holds {
			sentences = append(sentences, sentence)
		}
	}
	add(c.model.Quantized(), "It computes in int8.")
	add(c.model.State.Ranges != nil, "It was trained to run in integers.")
	if k := c.classifier; k != nil {
		add(k.Quick() != nil, "A quick student answers the easy images first, at half the size.")
		add(k.Cascade() != nil, "It is a cascade, and contains the weights of its teacher, which answers where the student is unsure.")
	}
	return sentences
}

// Text writes the score's value.
func (s Score) Text() string { return s.format(s.Value) }

// RangeText writes the score's range.
func (s Score) RangeText() string { return s.Range.text(s.format) }

func (s Score) format(x float64) string {
	if s.Share {
		return percent(x)
	}
	return strconv.FormatFloat(x, 'g', 4, 64)
}

// Text writes the class's value, and its range if that is known.
func (c Class) Text() string {
	switch {
	case c.Count == 0:
		return "not measured"
	case c.Range == Range{}:
		return percent(c.Value)
	}
	return fmt.Sprintf("%s (%s)", percent(c.Value), c.Range.text(percent))
}

func (r Range) text(format func(float64) string) string {
	if r == (Range{}) {
		return "not known"
	}
	return format(r[0]) + " to " + format(r[1])
}

func percent(share float64) string { return fmt.Sprintf("%.1f%%", 100*share) }

// code returns a span of code, in which nothing is markup or becomes a link.
func code(text string) string {
	text, fence := plain.Text(text), "`"
	for strings.Contains(text, fence) {
		fence += "`"
	}
	if text == "" || strings.Trim(text, "` ") != text { // A reader drops one space at each end.
		text = " " + text + " "
	}
	return fence + text + fence
}

// cell is code in a table.
func cell(text string) string { return strings.ReplaceAll(code(text), "|", `\|`) }

// alarms writes the false alarms of a recall.
func alarms(p confidence.Point) string {
	switch {
	case p.FalseAlarms == nil:
		return "not known"
	case p.PerImage:
		return fmt.Sprintf("%.2f per image", *p.FalseAlarms)
	}
	return percent(*p.FalseAlarms) + " of " + plural.Count(p.Others, "other image")
}
