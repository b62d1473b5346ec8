package inspection

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"pupil/internal/base/usage"
	"pupil/internal/job/card"
	"pupil/internal/model/inference"
	"pupil/internal/net/inspect"
	"pupil/internal/net/nn"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/pretrained"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
)

// Report describes a network.
type Report struct {
	*inspect.Report
	*card.Summary // nil unless it is a model that can be used
}

// Print writes the report for people.
func (r *Report) Print(w io.Writer) error {
	if err := r.Report.Print(w); err != nil || r.Summary == nil {
		return err
	}
	lines := []string{"", "identifier: " + r.ID}
	for _, source := range r.Origin {
		lines = append(lines, source.String())
	}
	_, err := fmt.Fprintf(w, "%s\nlicences of its origin: %s\n", strings.Join(lines, "\n"), r.Origin.LicenceText())
	return err
}

// Card returns the card of a model as it is now.
func Card(ctx context.Context, c inference.Console, what string) ([]byte, error) {
	m, err := c.OpenModel(ctx, what)
	if err != nil {
		return nil, err
	}
	described, err := card.Of(ctx, m)
	if err != nil {
		return nil, err
	}
	return described.Markdown()
}

// ofFolder describes a model with its origin. It does without that if the model cannot answer, as after a training that has diverged.
func (o *Options) ofFolder(ctx context.Context, c inference.Console, what string) ([]*Report, error) {
	options := weights.Options{Progress: pretrained.Lines(c.Say)}
	m, err := inference.OpenWith(ctx, what, options)
	if err != nil && hubref.Explicit(what) {
		return nil, usage.Mark(err)
	} else if err != nil {
		return o.ofWeights(ctx, what, options)
	}
	described, err := card.Of(ctx, m)
	if err != nil {
		c.Note(fmt.Sprintf("the model cannot answer: %v", err))
		return o.ofWeights(ctx, what, options)
	}
	reports, err := o.ofNetwork(m.Network)
	if err == nil {
		reports[0].Licence, reports[0].Summary = m.Source().Licence, &described.Summary
	}
	return reports, err
}

func (o *Options) ofWeights(ctx context.Context, what string, options weights.Options) ([]*Report, error) {
	m, err := trained.Open(ctx, what, options)
	if errors.Is(err, weights.ErrFormat) {
		return nil, usage.Mark(err)
	}
	if err != nil {
		return nil, usage.Errorf("%s is not a job (.yaml), an architecture (%s) or a model's folder or file: %w",
			what, strings.Join(nn.Architectures(), ", "), err)
	}
	return o.ofNetwork(m.Network)
}
