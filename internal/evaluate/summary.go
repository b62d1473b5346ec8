package evaluate

import (
	"time"

	"pupil/internal/job/wire"
	"pupil/internal/ops/phases"
)

// Summary is what a run has reached: summary.json, and what --json prints. In a cluster, its times and counts are those of the steps that the last
// leading worker led.
type Summary struct {
	Job               string  `json:"job"`
	Outcome           string  `json:"outcome"` // finished or stopped
	Steps             int     `json:"steps"`   // committed
	TotalSteps        int     `json:"total_steps"`
	PlannedSteps      int     `json:"planned_steps,omitempty"`  // if the job's cooldown has shortened the run
	CutFrom           int     `json:"cut_from_steps,omitempty"` // the steps that were planned, if a slow machine has cost the run over a third of them
	Workers           int     `json:"workers"`
	Threads           int     `json:"threads"`           // of each worker
	Seconds           float64 `json:"seconds"`           // of training, in this start
	ImagesPerSecond   float64 `json:"images_per_second"` // of training, in this start
	SkippedImages     int     `json:"skipped_images"`    // broken ones that were replaced, in this start (dataset.broken: skip)
	SaturatedValues   int     `json:"saturated_values"`  // of gradients and statistics, beyond the fixed-point range, in this start
	Loss              float64 `json:"loss"`              // of the last step
	MutualInformation float64 `json:"mutual_information"`
	UsedClasses       int     `json:"used_classes"` // by the student in the last step, over all feature groups
	WeightsSHA256     string  `json:"weights_sha256"`

	Report
	Faces bool `json:"faces,omitempty"` // the student is one for faces

	Communication *Communication `json:"communication,omitempty"` // nil: there was one worker

	Timeline *phases.Timeline `json:"timeline,omitempty"` // where the time went, from the command to the student

	// Health are the newest values besides the loss: each term, entropies in nats, the effective rank when it was last
	// measured, the gradient's norm.
	Health map[string]float64 `json:"health"`

	JobDigest string `json:"job_digest"`
	Kernel    string `json:"kernel"`
	Version   string `json:"version"`
	Folder    string `json:"folder"`
	Student   string `json:"student"` // folder of model.safetensors and config.json; "" until the job is finished

	Resume string `json:"resume,omitempty"` // the command that resumes it, after a stop

	Ended time.Time `json:"ended"`
}

// Communication is where the workers' time went, in this start.
type Communication struct {
	// Hidden is the share of the gradients' way between the workers that overlapped with the time when lanes computed. It is that of the
	// worker whose sums came soonest after its lanes: the others had also to wait for it to compute.
	Hidden  float64       `json:"hidden"`
	Workers []WorkerTimes `json:"workers"` // by rank
}

// WorkerTimes is where a worker's time went, in seconds, on the mean of its steps.
type WorkerTimes struct {
	Worker string `json:"worker"`
	Steps  int    `json:"steps"`
	wire.Times
	Hidden float64 `json:"hidden"`
}
