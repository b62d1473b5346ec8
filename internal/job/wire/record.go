package wire

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"pupil/internal/base/schema"
	"pupil/internal/job"
	"pupil/internal/learn/cascade"
	"pupil/storage"
)

// The names in a run's storage that coordinator and workers share.
const (
	RecordName    = "run.json"            // a Record
	SummaryName   = "summary.json"        // what the run has reached, written when it has ended well
	AnswersName   = "answers.safetensors" // what a teacher with a head says of the training images
	StudentFolder = "student"             // the finished student: model.safetensors, config.json, prior.safetensors

	// InputsFolder is in the coordinators' storage, and has a folder for each dataset and model that runs share. No run can have its name.
	InputsFolder = "@inputs"

	// Copies of the job's models, if these are of the Hugging Face hub.
	TeacherFolder = "models/teacher"
	SecondFolder  = "models/second"
	InitFolder    = "models/init"
)

// The metadata of a student's weights, in its folder and in a checkpoint.
const (
	ConfigMetadata     = "pupil.config"     // its config.json
	ProvenanceMetadata = "pupil.provenance" // what made it, as config.json has it
)

// Record is what a run's storage says of itself.
type Record struct {
	Job     string    `json:"job"`     // its name
	Digest  string    `json:"digest"`  // of the job
	Version string    `json:"version"` // of the build that began the run
	Created time.Time `json:"created"`
	Spec    *job.Spec `json:"spec"` // the job as it was submitted, with all defaults

	Models   Models `json:"models,omitzero"`
	Evaluate bool   `json:"evaluate,omitempty"` // the workers evaluate the student; else whoever started the run does

	Submitter string `json:"submitter,omitempty"` // name of the token with which the run came to a cluster
	Queue     Queue  `json:"queue,omitzero"`

	// Settings are the flags that a run which goes on from the student keeps, each as --NAME=VALUE. They do not affect this run. The pointer
	// keeps records comparable.
	Settings *[]string `json:"settings,omitempty"`

	Command string `json:"command,omitempty"` // that has made the run, for its student's card; it may have several lines
}

// Queue has the settings with which a run gets a cluster's workers, as in its submission. They do not affect the student.
type Queue struct {
	Priority     int    `json:"priority,omitempty"`
	MinWorkers   int    `json:"min_workers,omitempty"`
	MaxWorkers   int    `json:"max_workers,omitempty"`
	ExtractOnAll bool   `json:"extract_on_all,omitempty"`
	Lease        string `json:"lease,omitempty"`
}

// Models has the URLs of shared copies of a job's hub models. A model without one may have a copy in the run's own storage.
type Models struct {
	Teacher string `json:"teacher,omitempty"`
	Second  string `json:"second,omitempty"`
	Init    string `json:"init,omitempty"`
}

// ByFolder returns the fields by the folders that they replace: TeacherFolder, SecondFolder and InitFolder.
func (m *Models) ByFolder() map[string]*string {
	return map[string]*string{TeacherFolder: &m.Teacher, SecondFolder: &m.Second, InitFolder: &m.Init}
}

// DecodeRecord reads a Record.
func DecodeRecord(data []byte) (*Record, error) {
	var r Record
	if err := schema.One(data, &r); err != nil {
		var by struct{ Version string }
		if json.Unmarshal(data, &by) != nil || by.Version == "" {
			return nil, err
		}
		return nil, fmt.Errorf("written by build %s: %w", by.Version, err)
	}
	if r.Spec == nil {
		return nil, errors.New("it names no job")
	}
	return &r, nil
}

// ReadRecord reads the record in a run's storage.
func ReadRecord(ctx context.Context, run storage.Bucket) (*Record, error) {
	data, err := storage.ReadAll(ctx, run, RecordName, 16<<20)
	if err != nil {
		return nil, err
	}
	r, err := DecodeRecord(data)
	if err != nil {
		return nil, fmt.Errorf("%s in %s: %w", RecordName, run.URL(), err)
	}
	return r, nil
}

// Results are the files and folders of a run that its user downloads, in that order: with the last, the download is complete.
func Results() []string {
	return []string{RecordName, "mistakes.png", "predicted.png", "predicted.svg", "exemplars/", "measured/", PackedName, cascade.QuickFile, StudentFolder + "/", BestFolder + "/", SummaryName}
}

// IsResult reports whether a key of a run belongs to its Results.
func IsResult(key string) bool {
	return slices.ContainsFunc(Results(), func(r string) bool { return key == r || strings.HasSuffix(r, "/") && strings.HasPrefix(key, r) })
}

// Evaluating is the text of a Noticed about a run whose last step is done.
const Evaluating = "evaluating the student"
