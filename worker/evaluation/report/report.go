// Package report compares networks on the same images, as text or as a self-contained HTML page with plots.
//
//	r := report.Report{Title: "student and teacher", Classes: names, Networks: networks}
//	err := r.HTML(f)
package report

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"pupil/internal/base/plural"
	"pupil/internal/job/wire"
	"pupil/internal/model"
	"pupil/internal/net/arch"
	"pupil/internal/net/nn"
	"pupil/internal/task/comparison"
	"pupil/worker/evaluation/measure"
)

// Report is a comparison.
type Report struct {
	Title    string    `json:"title"`
	Train    int       `json:"train"` // images that classifiers learn from
	Test     int       `json:"test"`  // images that are judged
	Skipped  int       `json:"skipped"`
	Classes  []string  `json:"classes"`
	Networks []Network `json:"networks"`

	Cached  int      `json:"cached,omitempty"`  // results of any of the networks that came from the feature cache
	Seen    int      `json:"seen,omitempty"`    // more test images, which are left out because they were learned, or are copies of such
	Missing []string `json:"missing,omitempty"` // classes of test images that are left out, since the training images lack them

	Predicted int `json:"predicted,omitempty"` // more test images, which are left out because their labels are a model's answers

	Classifier *comparison.Profile `json:"classifier,omitempty"` // of the first network; nil: it has none for these classes
	Curve      *comparison.Curve   `json:"-"`                    // of that classifier; nil: it has more than two classes

	Answers *Answers     `json:"-"` // for the page; nil: it has only the table and the plots
	Choice  *wire.Choice `json:"-"` // The page shows the models that the run has ended with; nil: it had no choice.
}

// Notes say how far the figures can be trusted.
func (r *Report) Notes() (notes []string) {
	if r.Seen > 0 {
		notes = append(notes, fmt.Sprintf("Left out: %s that a network or classifier has learned, or copies of such.", plural.Count(r.Seen, "test image")))
	}
	if r.Predicted > 0 {
		notes = append(notes, fmt.Sprintf("Left out: %s with predicted labels; if you have checked them all, pass --assume checked.", plural.Count(r.Predicted, "test image")))
	}
	if len(r.Missing) > 0 {
		notes = append(notes, fmt.Sprintf("The test images of %s are excluded, because no training image has that class.", strings.Join(r.Missing, ", ")))
	}
	return notes
}

// Network is one that is compared.
type Network struct {
	Role         string            `json:"role"` // student, teacher
	From         string            `json:"from"` // folder or URL
	Config       arch.Config       `json:"config"`
	Features     int               `json:"features"`
	Parameters   int               `json:"parameters"`
	MultiplyAdds int64             `json:"multiply_adds"` // of one image
	Measures     *measure.Measures `json:"measures"`
}

// Describe fills in what follows from the network itself.
func Describe(role, from string, n *nn.Network) Network {
	d := Network{Role: role, From: from, Config: n.Config(), Features: n.Features()}
	for _, l := range n.Layers() {
		d.Parameters += l.Parameters
		d.MultiplyAdds += l.MultiplyAdds
	}
	return d
}

// line is a row of the table: a figure of each network.
type line struct {
	Name   string
	Values []string
}

func percent(v float64) string { return fmt.Sprintf("%.2f%%", 100*v) }

// Lines is the table. What not every network has is left out of some.
func (r *Report) lines() []line {
	var out []line
	add := func(name string, value func(n Network) string) {
		l := line{Name: name}
		for _, n := range r.Networks {
			l.Values = append(l.Values, value(n))
		}
		if slices.ContainsFunc(l.Values, func(s string) bool { return s != "" }) {
			out = append(out, l)
		}
	}
	add("architecture", func(n Network) string {
		if blocks := n.Config.Transformer.Depth; blocks > 0 {
			return fmt.Sprintf("%s, %d blocks", n.Config.Architecture, blocks)
		}
		if n.Config.Widths != "" {
			return n.Config.Architecture + ", cut"
		}
		return fmt.Sprintf("%s, width %g", n.Config.Architecture, n.Config.Width)
	})
	add("input", func(n Network) string {
		return fmt.Sprintf("%d x %d x %d", n.Config.Size, n.Config.Size, n.Config.Channels)
	})
	add("features", func(n Network) string { return fmt.Sprint(n.Features) })
	add("parameters", func(n Network) string { return fmt.Sprint(n.Parameters) })
	add("million multiply-adds", func(n Network) string { return fmt.Sprintf("%.1f", float64(n.MultiplyAdds)/1e6) })
	ranks, shares := r.ranks()
	for i := range r.most() {
		add(r.neighbours(i)+ranks, func(n Network) string {
			if i >= len(n.Measures.KNN) {
				return ""
			}
			return shares(n.Measures.KNN[i].Share)
		})
	}
	add("linear probe"+ranks, func(n Network) string { return shares(n.Measures.Probe.Share) })
	add("own classifier"+ranks, func(n Network) string {
		if n.Measures.Own == nil {
			return ""
		}
		return shares(n.Measures.Own.Share)
	})
	if r.Full() {
		add("retrieval, mean average precision", func(n Network) string { return percent(n.Measures.Retrieval) })
		add("verification, accepted at "+r.rate(), func(n Network) string { return percent(n.Measures.Verification.Accepted) })
		add("verification, equal error rate", func(n Network) string { return percent(n.Measures.Verification.EqualError) })
		add("clusters that match their class", func(n Network) string { return percent(n.Measures.Clusters.Accuracy) })
	}
	return append(out, r.corrupted()...)
}

// ranks returns the end of an accuracy's name, and how it is written. The top five of five classes or fewer are always right.
func (r *Report) ranks() (string, func(model.Share) string) {
	if len(r.Classes) <= 5 {
		return ", top-1", func(s model.Share) string { return percent(s.Top1) }
	}
	return ", top-1, top-5", func(s model.Share) string { return percent(s.Top1) + ", " + percent(s.Top5) }
}

// Full reports whether the features were measured by k-NN, retrieval, verification and clustering.
func (r *Report) Full() bool { return r.most() > 0 }

// corrupted are the means over the strengths of each corruption.
func (r *Report) corrupted() (out []line) {
	for _, kind := range r.kinds() {
		l := line{Name: "linear probe under " + kind + ", mean"}
		for _, n := range r.Networks {
			sum, count := 0.0, 0
			for _, c := range n.Measures.Robustness {
				if c.Kind == kind {
					sum += c.Probe
					count++
				}
			}
			mean := "" // of a network that was not measured
			if count > 0 {
				mean = percent(sum / float64(count))
			}
			l.Values = append(l.Values, mean)
		}
		out = append(out, l)
	}
	return out
}

// kinds are the corruptions that were measured, in order.
func (r *Report) kinds() (kinds []string) {
	for _, n := range r.Networks {
		for _, c := range n.Measures.Robustness {
			if !slices.Contains(kinds, c.Kind) {
				kinds = append(kinds, c.Kind)
			}
		}
	}
	return kinds
}

func (r *Report) most() (n int) {
	for _, net := range r.Networks {
		n = max(n, len(net.Measures.KNN))
	}
	return n
}

func (r *Report) neighbours(i int) string {
	for _, n := range r.Networks {
		if i < len(n.Measures.KNN) {
			return fmt.Sprintf("k-NN with k = %d", n.Measures.KNN[i].K)
		}
	}
	return ""
}

// rate is the false accept rate of the verification.
func (r *Report) rate() string {
	for _, n := range r.Networks {
		return fmt.Sprintf("%g", n.Measures.Verification.FalseAccept)
	}
	return ""
}

// Text writes the table.
func (r *Report) Text(w io.Writer) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "%s of %s, %d to learn from", plural.Count(r.Test, "test image"), plural.Count(len(r.Classes), "class"), r.Train)
	for _, n := range r.Networks {
		fmt.Fprint(t, "\t"+n.Role)
	}
	fmt.Fprintln(t)
	for _, l := range r.lines() {
		fmt.Fprintln(t, l.Name+"\t"+strings.Join(l.Values, "\t"))
	}
	if r.Classifier != nil {
		fmt.Fprintf(t, "\nThe %s's classifier:\n%s\n", r.Networks[0].Role, strings.Join(r.Classifier.Lines(), "\n"))
	}
	for _, note := range r.Notes() {
		fmt.Fprintln(t, note)
	}
	return t.Flush()
}

//go:embed report.html
var page string

var parsed = template.Must(template.New("report").Funcs(template.FuncMap{
	"count": plural.Count[int], "percent": func(share float64) string { return fmt.Sprintf("%.0f%%", 100*share) },
}).Parse(page))

// HTML writes the page: the Answers, and folded below them the table and plots as SVG.
func (r *Report) HTML(w io.Writer) error {
	charts, err := r.charts()
	if err != nil {
		return err
	}
	curve, err := drawCurves([]Curve{{Curve: r.Curve}})
	if err != nil {
		return err
	}
	choice, err := drawChoice(r.Choice)
	if err != nil {
		return err
	}
	return parsed.Execute(w, map[string]any{"Report": r, "Curve": curve, "Choice": choice, "Summary": r.Answers.summary(), "Lines": r.lines(), "Charts": charts})
}
