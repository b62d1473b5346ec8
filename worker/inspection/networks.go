// Package inspection describes the networks that a user names, and verifies their weights. It is what pupil inspect and worker verify do.
package inspection

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"pupil/internal/base/usage"
	"pupil/internal/job"
	"pupil/internal/model/inference"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/inspect"
	"pupil/internal/net/nn"
	"pupil/internal/teach/dryrun"
	"pupil/worker/optim"
)

// Options say how networks are described.
type Options struct {
	Network     arch.Config // for an architecture
	DesignFlags []string    // the flags by which the user has changed Network, which jobs and models refuse
	Batch       int         // 0: the job's, or 16
	Optimizer   string      // "": the job's, or AdamW
	Overrides   []string    // of a job's keys
	Int8        bool        // measure how quantising changes the features of a job's teacher
}

// Networks describes the networks of a job file, an architecture, or a model's folder or file.
func Networks(ctx context.Context, c inference.Console, what string, o Options) ([]*Report, error) {
	if o.Optimizer != "" && job.Moments(o.Optimizer) == 0 {
		return nil, usage.Errorf("--optimizer is %q; it must be one of %s", o.Optimizer, strings.Join(optim.Names(), ", "))
	}
	suffix := filepath.Ext(what)
	isJob, isName := suffix == ".yaml" || suffix == ".yml", slices.Contains(nn.Architectures(), what)
	if len(o.DesignFlags) > 0 && !isName {
		return nil, usage.Errorf("--%s applies only to an architecture, and %s is not one; remove it, or choose one of %s",
			o.DesignFlags[0], what, strings.Join(nn.Architectures(), ", "))
	}
	if len(o.Overrides) > 0 && !isJob {
		return nil, usage.Errorf("--set requires a job file, and %s is not one", what)
	}
	if o.Int8 && !isJob {
		return nil, usage.Errorf("--int8 requires a job file, and %s is not one", what)
	}
	switch {
	case isJob:
		return o.ofJob(ctx, c, what)
	case isName:
		o.Network.Architecture = what
		n, err := nn.New(o.Network)
		if err != nil {
			return nil, usage.Mark(err)
		}
		return o.ofNetwork(n)
	default:
		return o.ofFolder(ctx, c, what)
	}
}

// ofNetwork reports a network as a student whose loss sees the logits, or without these the projection or the pooled
// features.
func (o *Options) ofNetwork(n *nn.Network) ([]*Report, error) {
	c := inspect.Config{Batch: cmp.Or(o.Batch, 16), Outputs: []graph.Output{graph.Pooled}, Moments: job.Moments(cmp.Or(o.Optimizer, job.OptimizerAdamW))}
	for _, out := range []graph.Output{graph.Projection, graph.Logits} {
		if n.Width(out) > 0 {
			c.Outputs[0] = out
		}
	}
	if d := n.Config(); d.Transformer.Depth > 0 || d.Architecture == arch.ONNX && d.Listing == "" { // which is not trained as it is
		c.Outputs = nil
	}
	r, err := inspect.Of(n, c)
	return []*Report{{Report: r}}, usage.Mark(err)
}

func (o *Options) ofJob(ctx context.Context, c inference.Console, what string) ([]*Report, error) {
	spec, err := job.Load(what, o.Overrides)
	if err != nil {
		return nil, usage.Mark(err)
	}
	j, err := dryrun.Open(ctx, spec)
	if err != nil {
		return nil, err
	}
	var reports []*Report
	networks, err := j.Networks(o.Batch, o.Optimizer)
	for _, r := range networks {
		reports = append(reports, &Report{Report: r})
	}
	if err != nil || !o.Int8 {
		return reports, usage.Mark(err)
	}
	if j.Teacher == nil {
		return nil, usage.Errorf("--int8 measures a job's teacher, and %s has none", what)
	}
	if reports[1].Change, err = j.QuantizedChange(ctx); err != nil {
		return nil, err
	}
	(&inference.Runner{Console: c}).CountCached(reports[1].Change.Cached, c.Say)
	return reports, nil
}
