package wire

import (
	"errors"
	"fmt"
	"time"

	"pupil/internal/base/plural"
	"pupil/internal/job"
)

// Before a job with teacher.head is trained, its teacher looks at the images. They are cut into shards, which the coordinator hands to all free workers.
// Only builds that know the job's keys are sent these messages.

// The names in the storage of such a run.
const (
	FeaturesFolder = "features"           // the teacher's features, unless teacher.store names another place
	FeaturesName   = "features.npy"       // with teacher.only: float32 [images, width], after a header of NPYHeader bytes
	NamesName      = "features.names.txt" // the names of its rows
	ClassesName    = "classes.csv"        // with teacher.only and teacher.head
)

// NPYHeader is the size of the header of Pupil's .npy files, in bytes.
const NPYHeader = 128

// ShardSize is the number of images in a shard: small enough to keep hundreds of workers busy, and to lose little with one of them.
func ShardSize(images int) int { return min(max(images/256, 32), 1024) }

// Gather stands for the task that follows all shards: to fit the head to their features, and to write the results.
const Gather = -1

// LookAt gives a worker a shard in place of any other. It answers with Looked.
type LookAt struct {
	Run     string    `json:"run"`
	Spec    *job.Spec `json:"spec"`
	Storage string    `json:"storage"` // URL of the run's storage
	Shard   int       `json:"shard"`   // or Gather. It may be beyond the last, since only workers can count the images
	Turn    uint64    `json:"turn"`    // names this order; later ones have higher numbers

	Submitted int64  `json:"submitted,omitempty"` // as in Plan
	Kernel    string `json:"kernel,omitempty"`    // as in Plan
	Packed    bool   `json:"packed,omitempty"`    // the job's images are packed by now, so the shard is its teacher's
}

func (LookAt) kind() string { return "look_at" }

func (m LookAt) validate() error {
	if m.Spec == nil || !m.Spec.Looks() && m.Spec.Pack == nil {
		return errors.New("spec is missing, or its teacher extracts no features")
	}
	return errors.Join(CheckName("run", m.Run), checkText("storage", m.Storage, 4096), checkStep("shard + 1", m.Shard+1))
}

// LookAway tells a worker to stop looking, and to let go of the teacher.
type LookAway struct{}

func (LookAway) kind() string    { return "look_away" }
func (LookAway) validate() error { return nil }

// Looking is how far a worker is with a LookAt.
type Looking struct {
	Turn     uint64 `json:"turn"`
	Images   int    `json:"images"`   // of all shards; 0: not known yet
	Computed int    `json:"computed"` // images of this shard that were neither stored nor cached

	Outage string `json:"-"` // why the worker cannot store them now; it travels as Heartbeat.Outage
}

func (m Looking) validate() error {
	return errors.Join(checkStep("images", m.Images), checkStep("computed", m.Computed))
}

// Looked answers LookAt.
type Looked struct {
	Worker  string `json:"worker"`
	Session string `json:"session"`
	Looking
	Done  bool     `json:"done"`  // the results of the whole look are in the run's storage
	Notes []string `json:"notes"` // for the user
	Error string   `json:"error"` // "": the shard is stored
}

func (Looked) kind() string { return "looked" }

func (m Looked) validate() error {
	return errors.Join(checkWorker(m.Worker, m.Session), m.Looking.validate(), checkRange("the number of notes", len(m.Notes), 0, MaxNotes),
		checkText("error", m.Error, maxReason))
}

// MaxNotes bounds Looked.Notes.
const MaxNotes = 16

// LookStatus is how far a run's teacher is with the images that it must see before the first step.
type LookStatus struct {
	Images   int      `json:"images"`   // different ones; 0 until a worker has counted them
	Seen     int      `json:"seen"`     // of these
	Computed int      `json:"computed"` // of those, the ones that were neither stored nor cached
	Workers  []string `json:"workers"`  // that look now
	Done     bool     `json:"done"`
	Packs    bool     `json:"packs,omitempty"` // the workers pack the images instead

	ImagesPerSecond float64 `json:"images_per_second"` // computed ones, since the look began; 0 when all are seen
	ETASeconds      float64 `json:"eta_seconds"`       // until all are seen, at that rate
}

// String is a line for people.
func (l *LookStatus) String() string {
	text := fmt.Sprintf("the teacher has seen %d of %s", l.Seen, plural.Count(l.Images, "image"))
	if l.Packs {
		text = fmt.Sprintf("the workers have packed %d of %s", l.Seen, plural.Count(l.Images, "image"))
	}
	if l.ImagesPerSecond > 0 {
		left := time.Duration(l.ETASeconds * float64(time.Second)).Round(time.Second)
		text += fmt.Sprintf("  %.1f images/s  %s  ETA %s", l.ImagesPerSecond, plural.Count(len(l.Workers), "worker"), left)
	}
	return text
}
