package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"pupil/internal/base/plural"
	"pupil/internal/job"
)

// Quiet is a run without faults, as far as others are compared with it.
type Quiet struct {
	Job         string  `json:"job_digest"`           // see [job.Spec.Digest]
	From        string  `json:"quiet_from,omitempty"` // file of the report that it was taken from; "": it was made for this one
	Steps       int     `json:"quiet_steps"`
	SHA256      string  `json:"quiet_sha256"` // of the weights
	StepSeconds float64 `json:"step_seconds"` // median, from commit to commit

	Evaluation string `json:"quiet_evaluation,omitempty"` // hash of the student's folder after its evaluation
}

// LoadQuiet takes the quiet run of an earlier report.
func LoadQuiet(file string) (*Quiet, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("quiet run: %w", err)
	}
	var r Report
	if err := json.Unmarshal(data, &r); err != nil {
		return nil, fmt.Errorf("quiet run: %s is not a chaos report: %w", file, err)
	}
	var lack string
	switch {
	case !r.Complete:
		lack = "is incomplete: its run with faults was interrupted"
	case r.Quiet.Job == "":
		lack = "has no job_digest to identify the job"
	case r.Quiet.SHA256 == "":
		lack = "has no quiet_sha256 to compare with"
	}
	if lack != "" {
		return nil, fmt.Errorf("quiet run: the report %s %s; give another one, or repeat the quiet run", file, lack)
	}
	r.Quiet.From = file
	return &r.Quiet, nil
}

// of says whether it is a run of a job.
func (q Quiet) of(spec *job.Spec) error {
	if digest := spec.Digest(); q.Job != digest {
		return fmt.Errorf("the quiet run in %s is of a different job: its digest is %.12s, and this job's is %.12s; "+
			"everything that affects the result must match, including the number of steps (%d)", q.From, q.Job, digest, q.Steps)
	}
	return nil
}

// took is how long the steps took, about.
func (q Quiet) took() time.Duration {
	return time.Duration(float64(q.Steps) * q.StepSeconds * float64(time.Second))
}

// quietRun makes the quiet run, unless there is one.
func (c Config) quietRun(ctx context.Context) (Quiet, error) {
	if c.Quiet != nil {
		c.Say(fmt.Sprintf("quiet run: reused from %s, %s", c.Quiet.From, plural.Count(c.Quiet.Steps, "step")))
		return *c.Quiet, nil
	}
	c.Say(fmt.Sprintf("quiet run: %s, 1 coordinator, no faults", plural.Count(c.Workers, "worker")))
	o, err := c.undisturbed(ctx, "quiet")
	if err != nil {
		return Quiet{}, err
	}
	return o.quiet(c.Spec.Digest()), nil
}

// quiet is what a run without faults gives to compare with.
func (o *outcome) quiet(digest string) Quiet {
	return Quiet{Job: digest, Steps: o.Committed, SHA256: o.Weights, StepSeconds: gap(0.5, o.commits), Evaluation: o.evaluation}
}
