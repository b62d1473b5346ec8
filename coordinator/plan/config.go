package plan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"unicode"

	"pupil/coordinator/deadline"
	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/disk"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/matters"
	"pupil/internal/data/spelling"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/learn/confidence"
	"pupil/internal/learn/facecrop"
	"pupil/internal/ops/phases"
	"pupil/internal/task"
	"pupil/storage"
)

// File is the name of the job file in the folder that Make makes.
const File = "job.yaml"

// Config says what to make, and how.
type Config struct {
	Pictures string  // path or URL
	Folder   string  // to make
	Minutes  float64 // that the run may take
	Workers  int     // machines that share the run; 0: one
	Cores    int     // of each; 0: they are like this one
	Memory   int64   // bytes of each; 0: as this one if Cores is 0, and else enough
	HoldOut  float64 // share of the images that are held out; 0: by their number; negative: none
	Teacher  string  // trained network to learn from, as lookup.Open takes it, or None; "": one is chosen from the Hugging Face hub, if that answers
	Start    string  // weights to start from, likewise
	Small    bool    // the student is to be as small and fast as can be had

	Matters matters.Set `json:",omitempty"` // the properties that the labels depend on, besides those that the images show to matter
	Set     []string    `json:",omitempty"` // overrides, as job.Decode takes them: the job file has them, and its other keys follow from them

	// Shrink makes the Teacher itself the student, cut to at most this share of its multiply-adds, or as ShrinkAuto says. With 0, only a job for Faces does so.
	Shrink float64 `json:",omitempty"`

	Faces      bool   `json:",omitempty"` // the student learns the teacher's features of the faces in the images
	FaceFinder string `json:",omitempty"` // YuNet's file; "": that of the Hugging Face hub

	Update *Update  // nil: the student is a first one
	Rename []string `json:",omitempty"` // LABEL=CLASS, for the labels of an Update that are to have another name

	// Stated names the flags that the user has given. A job that goes on from a student keeps that student's limits, Matters and Set, unless they have a
	// value here or are among these.
	Stated []string `json:"-"`

	Command string `json:"-"` // that asks for the job, as the student's card is to have it; "": not known

	MaxMilliseconds float64 // that the student may take per image, on one thread of this machine; 0: any number
	MaxMegabytes    float64 // of its model.safetensors; 0: any number

	// Best is the job's evaluate.best, whose model the two limits also bound. An update keeps that of the old student, with its limits.
	Best string `json:",omitempty"`

	// MinAccuracy is the job's evaluate.min_accuracy, and implies a Best. An update keeps it too.
	MinAccuracy float64 `json:",omitempty"`

	// MinRecall is the job's evaluate.min_recall; nil: that of the student that the job goes on from, if any.
	MinRecall confidence.Recalls `json:",omitzero"`

	keptMilliseconds, keptMegabytes float64 // an old student's limits, if only the Best model can still exceed them

	Integer bool   `json:",omitempty"` // the student is trained to run in integers; Flash and RAM imply that
	Flash   int    `json:",omitempty"` // bytes that its model.tflite may have; 0: any number
	RAM     int    `json:",omitempty"` // bytes of its arena in TFLite Micro; likewise
	Chip    string `json:",omitempty"` // whose kernels that arena is for: esp32-s3, or "" for the reference kernels
	For     string `json:",omitempty"` // the program that will call a detector: Frigate, or "" for one that shows it whole images

	Name      string // of the job; "": that of the Folder
	Inclusive bool   // the run follows at once on this machine, and Minutes also cover Make, downloads aside

	// Speeds take the place of all timings on this machine, and the run keeps its planned length however long that takes. It may be nil.
	Speeds *Speeds `json:"-"`

	Network float64 // bits a second between the Workers; 0: as measured, or a gigabit
	Threads []int   // of each of the Workers, if they differ, in the order in which a run takes them; Cores is then typical
	Joined  int     // workers that TimeWorkers can use

	// TimeWorkers runs a job on some workers until it knows how long their steps take. nil: there is no cluster to measure.
	TimeWorkers func(ctx context.Context, spec *job.Spec, workers int, progress func(done, total int)) ([]recipe.Timing, error)

	// Extract runs a job with teacher.report on the cluster, and returns its run's storage. If it is set, this machine runs no network that the workers can.
	Extract func(ctx context.Context, spec *job.Spec, progress func(done, total int)) (storage.Bucket, error)

	// ExtractAhead is Extract without any message, for another goroutine than the planner's. The two are never called at once. nil: the teacher gets no head start.
	ExtractAhead func(ctx context.Context, spec *job.Spec, progress func(done, total int)) (storage.Bucket, error) `json:"-"`

	// FindFaces has the Workers find the faces in the first images of a round, and returns how many images that was. nil: this machine finds them.
	FindFaces func(context.Context, FaceRound) (images int, err error) `json:"-"`

	// PackFaces has the Workers read the images themselves, and pack their faces where this machine can read them. If it is nil or fails, the images are read directly.
	PackFaces func(context.Context, Config, *facecrop.Cropper) (*Packed, error) `json:"-"`

	ForCluster bool    // with Inclusive, the run follows on the Workers instead
	Packed     *Packed // the images, if these have packed them; nil: they are read here

	Stopwatch *phases.Stopwatch `json:"-"` // times the stages of the planning; may be nil

	Unmapped bool `json:"-"` // the teacher has seen the images already without keeping their maps, and is not to see them again

	// CopyImages has the Workers copy the images of an Update to where this machine can read them. If it is nil or fails, they are read directly.
	CopyImages func(context.Context, Config) (*Packed, error)

	Task    string            // as in dataset.Options; "": the labels decide
	Labels  string            // as in dataset.Options
	Columns labelfile.Columns // of that file
	Assume  string            `json:",omitempty"` // as in dataset.Options
	Groups  string            `json:",omitempty"` // the rule of dataset.Parts.FindGroups, or None; "": that of an old job, if any

	// With one of the first two, or a folder named unlabelled among the classes, the teacher sorts the images that have no label.
	Unlabelled string   // path or URL of more images
	Classes    []string // names that the teacher reads; folders with these names give labels
	About      string   // what kind of things the Classes are, or a prompt with {}

	Sites []string `json:",omitempty"` // paths or URLs, each with images from a place where the student will be used

	Detections bool // Teacher is not a network, but a file or folder with a detector's results
	Detector   bool // Teacher is a detector in ONNX, which needs no Classes

	Descriptions map[string][]string // that the teacher reads in place of the names of some Classes

	// Train takes a ShortRun until it ends or is stopped. The planner lies below the runner, so it is given this.
	Train func(context.Context, ShortRun) error

	WorkerBinary string // "": next to this executable
	Version      string // of this build
	Notice       func(text string)
	Detail       func(text string) `json:"-"` // takes the notices that only explain a choice; nil: Notice does
	Progress     func(what, unit string) task.Progress
	Logger       *slog.Logger
}

// Result is what was made.
type Result struct {
	Job      string    `json:"job"`                // path of the job file
	Train    int       `json:"train"`              // images to train on
	HeldOut  int       `json:"held_out"`           // images to measure accuracies with
	Refit    bool      `json:"refit,omitempty"`    // the last steps learn them too
	Assisted bool      `json:"assisted,omitempty"` // some labels were given beside a model's guess
	Task     string    `json:"task,omitempty"`     // "": classes
	Classes  []string  `json:"classes"`            // or the tags, or the bins of a number
	LeftOut  []LeftOut `json:"left_out"`
	Warnings []string  `json:"warnings"`
	Fallback string    `json:"fallback,omitempty"` // a line with a warning for each default model that is missing
	Missing  []string  `json:"missing,omitempty"`  // the default models whose download has failed; see [Obtain]
	Listing  string    `json:"listing"`            // see [Listing]

	Update          *Changes `json:"update,omitempty"`
	OldTeacherShare *float64 `json:"old_teacher_share,omitempty"` // of the cascade whose student is updated

	Unlabelled int        `json:"unlabelled,omitempty"` // of the images to train on, if a teacher sorts them
	Look       *wire.Look `json:"look,omitempty"`       // how it does
	Sheet      string     `json:"sheet,omitempty"`      // path of the SheetFile, or of the sheet of masks or boxes
	Caught     string     `json:"caught,omitempty"`     // path of the SheetFile of a detector
	Trials     []Trial    `json:"trials,omitempty"`     // of the teachers that were candidates

	OnlyExamples bool `json:"only_examples,omitempty"` // Some classes have labels, and the others only their names.

	Sites   []Site `json:"sites,omitempty"`
	ToLabel string `json:"to_label,omitempty"` // path of the LabelFile, if the teacher does not label some images

	Omitted           int         `json:"omitted,omitempty"`             // unlabelled images that are not learned, because the teacher has no time for them
	Matters           matters.Set `json:"matters,omitempty"`             // the properties that the views preserve, because the user or the images said so
	Advice            string      `json:"advice,omitempty"`              // what more minutes would gain, if that is clear
	Validation        int         `json:"validation,omitempty"`          // images that choose the thresholds, so that those HeldOut only measure
	HeldOutUnlabelled int         `json:"held_out_unlabelled,omitempty"` // images on which the student is compared with its teacher, in place of HeldOut

	Checked  int      `json:"checked"`             // images that were reviewed: all, or those that the teacher had the time to see
	Findings []string `json:"findings,omitempty"`  // the gist of that
	Faults   []string `json:"-"`                   // the Findings that are not about series or leaks
	InSeries bool     `json:"in_series,omitempty"` // so many are in series that a random split would flatter
	Leaked   int      `json:"leaked,omitempty"`    // held-out images with an image of their series among those to train on
	Copies   int      `json:"copies,omitempty"`    // other held-out images that are copies of learned ones, and do not count

	Sooner     float64           `json:"sooner,omitempty"`      // how many times as soon as one of them the machines are expected to have as good a student
	Forecasts  []recipe.Forecast `json:"forecasts,omitempty"`   // from the command to the student, with the planning
	Measured   bool              `json:"measured,omitempty"`    // the plan goes by a run on the cluster
	MaxWorkers int               `json:"max_workers,omitempty"` // that the run should take, if it would take more than can help
	Deadline   *deadline.Plan    `json:"-"`                     // keeps a run on time that follows at once; nil: there is no such run

	recipe.Summary
}

// Site counts a job's images from one site.
type Site struct {
	Name    string `json:"name"`
	Train   int    `json:"train"`
	HeldOut int    `json:"held_out"`
}

// LeftOut is an image that is not used.
type LeftOut struct {
	Picture string `json:"picture"`
	Reason  string `json:"reason"`
}

// ErrNoWorkers marks an error of Config.Extract which says that the cluster has no workers to spare. This machine then plans the rest of the job itself.
var ErrNoWorkers = errors.New("no worker is free")

// Make makes the folder, whole or not at all.
func Make(ctx context.Context, c Config) (*Result, error) {
	if c.Speeds != nil {
		return makeOn(ctx, c, newScriptedMachine)
	}
	return makeOn(ctx, c, newLocalMachine)
}

// makeOn is Make with a machine for the work that no cluster takes.
func makeOn(ctx context.Context, c Config, here func(request) (machine, speed)) (*Result, error) {
	if err := c.free(); err != nil {
		return nil, usage.Mark(err)
	}
	c.makeRoom()
	folder := filepath.Clean(c.Folder)
	unmade := os.MkdirAll(filepath.Dir(folder), 0o755)
	work, remove, err := disk.WorkFolder(filepath.Dir(folder)) // next to the folder, so that it can be moved there
	if err != nil {
		return nil, fmt.Errorf("make %s: %w", c.Folder, cmp.Or(unmade, err))
	}
	defer remove()
	c.Name = jobName(cmp.Or(c.Name, filepath.Base(folder)))
	result, err := planKeeping(ctx, c, workspace(work), here)
	if err != nil {
		return nil, renamed{err, filepath.Base(work), filepath.Base(folder)}
	}
	if err := move(work, folder); err != nil {
		return nil, fmt.Errorf("make %s: %w", c.Folder, err)
	}
	return result, nil
}

// renamed is an error that names the job's folder in place of the hidden one that it is made in.
type renamed struct {
	error
	work, folder string
}

func (r renamed) Error() string { return strings.ReplaceAll(r.error.Error(), r.work, r.folder) }
func (r renamed) Unwrap() error { return r.error }

// move gives a private folder its place, where an empty one may be, and the permissions that the umask allows.
func move(from, to string) error {
	probe := filepath.Join(from, "permissions")
	if err := os.Mkdir(probe, 0o755); err != nil {
		return err
	}
	info, err := os.Stat(probe)
	if err := errors.Join(err, os.Remove(probe)); err != nil {
		return err
	}
	if err := os.Chmod(from, info.Mode()); err != nil {
		return err
	}
	_ = os.Remove(filepath.Join(to, system.FinderSettings))
	if err := os.Remove(to); err != nil && !errors.Is(err, os.ErrNotExist) { // which removes no folder that has something in it
		return err
	}
	if err := disk.Rename(from, to); err != nil {
		return err
	}
	return disk.SyncFolder(filepath.Dir(to))
}

// CheckPlace returns an error if the Folder is not on this machine, or is among the images.
func (c Config) CheckPlace() error {
	if c.Folder == "" {
		return errors.New("the folder's name is empty; give one, such as flowers")
	}
	if strings.Contains(c.Folder, "://") {
		return fmt.Errorf("%s is a URL, but a run on this machine needs a local folder; use --for-cluster, or `pupil init` and `run`", c.Folder)
	}
	for _, images := range append([]string{c.Pictures, c.Unlabelled}, c.Sites...) {
		if images == "" || strings.Contains(images, "://") {
			continue
		}
		if system.Within(system.Resolve(c.Folder), system.Resolve(images)) {
			return fmt.Errorf("%s is inside the image folder, which Pupil never writes to; choose a folder outside it", c.Folder)
		}
	}
	return nil
}

// free says what is in the way of making the folder.
func (c Config) free() error {
	if err := c.CheckPlace(); err != nil {
		return err
	}
	folder, err := filepath.Abs(c.Folder)
	if err != nil {
		return err
	}
	entries, err := system.ReadDir(folder)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return nil
	case err != nil:
		return err
	case len(entries) > 0:
		return fmt.Errorf("%s already exists; choose another name, or remove it first", c.Folder)
	}
	if here, err := os.Getwd(); err == nil && here == folder {
		return fmt.Errorf("%s is the current folder; name a new folder inside it", c.Folder)
	}
	return nil
}

// jobName makes a job's name of a folder's.
func jobName(folder string) string {
	const most = 64
	name := strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.Letter, unicode.Mark, unicode.Digit) || strings.ContainsRune("-_.", r) {
			return r
		}
		return '-'
	}, spelling.Class(folder))
	if name = strings.Trim(name, "-."); name == "" {
		return "pictures"
	}
	return fmt.Sprintf("%.*s", most, name)
}
