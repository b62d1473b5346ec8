package cluster

import "time"

// Found is what the storage says of a run that the state did not have. Such a run is submitted and then concluded, which older builds can follow.
type Found struct {
	Created time.Time `json:"created"`
	Written time.Time `json:"written"` // of its newest file
	Step    int       `json:"step"`    // of its student, or else of its newest checkpoint
	Done    bool      `json:"done"`    // the run has finished
	Weights string    `json:"weights"` // SHA-256 of its student's

	Fault string `json:"fault,omitempty"` // why the results of a run that had finished are not whole
}

// adopt gives a new run the progress that was found. The ledger has those steps as generation 0.
func (r *Run) adopt(f *Found) {
	r.Found, r.Created, r.Committed, r.Position, r.Spans = f, f.Created, f.Step, f.Step, []Span{{To: f.Step}}
	if r.Restore >= 0 {
		r.Checkpoints = []int{r.Restore}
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
