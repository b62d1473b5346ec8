package cluster

import (
	"slices"
	"time"

	"pupil/internal/job/wire"
	"pupil/internal/ops/phases"
)

// Found is what the storage says of a run that the state did not have. Such a run is submitted and then concluded.
type Found struct {
	Created time.Time `json:"created"`
	Written time.Time `json:"written"` // of its newest file
	Step    int       `json:"step"`    // of its student, or else of its newest checkpoint
	Done    bool      `json:"done"`    // the run has finished
	Weights string    `json:"weights"` // SHA-256 of its student's

	Fault string `json:"fault,omitempty"` // why the results of a run that had finished are not whole

	Past *Past `json:"past,omitempty"` // of a finished run; nil: its coordinators have not stored one
}

// Past is what only the coordinators know of a finished run. They keep a copy in the run's storage, for a cluster that has lost its state.
type Past struct {
	Ended       time.Time        `json:"ended"`
	Weights     string           `json:"weights"`
	Timeline    *phases.Timeline `json:"timeline"`
	Spans       []Span           `json:"spans"`
	Checkpoints []int            `json:"checkpoints"`
	Need        wire.Need        `json:"need,omitzero"`
	Report      *wire.Report     `json:"report,omitempty"` // of the last step
}

// adopt gives a new run the progress that was found. The ledger has those steps as generation 0.
func (r *Run) adopt(f *Found) {
	r.Found, r.Created, r.Committed, r.Position, r.Spans = f, f.Created, f.Step, f.Step, []Span{{To: f.Step}}
	if r.Restore >= 0 {
		r.Checkpoints = []int{r.Restore}
	}
	if p := f.Past; p != nil {
		r.Timeline, r.Spans, r.Checkpoints, r.Need = p.Timeline, slices.Clone(p.Spans), slices.Clone(p.Checkpoints), p.Need
	}
}

// decideFound concludes a run that was found. An unfinished run does not go on by itself, since it may have been cancelled, or be another cluster's.
func decideFound(r *Run) (Decision, string) {
	const why = "found in the storage"
	if f := r.Found; f.Done {
		end := Concluded{Run: r.Run, Phase: Finished, Reason: why, Weights: f.Weights, Step: f.Step}
		return Decision{Kind: DoFinish, Run: r.Run, Command: end}, why
	}
	if fault := r.Found.Fault; fault != "" {
		return r.conclude(Stopped, why+", but "+fault+"; coordinator submit --run "+r.Run+" --resume writes the student again")
	}
	return r.conclude(Stopped, why+"; coordinator submit --run "+r.Run+" --resume continues it")
}
