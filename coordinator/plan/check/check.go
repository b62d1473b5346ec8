// Package check implements `pupil check`. It reads a user's images, extracts their features, and reports the findings of package review as a
// summary, JSON or HTML. It never writes to the image folder.
package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/data/dataset"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/source"
	"pupil/internal/data/target"
	"pupil/internal/learn/feature"
	"pupil/internal/learn/featurefile"
	"pupil/internal/learn/review"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
	"pupil/internal/zoo/weights"
	"pupil/storage/npy"
)

// Config says what to check, and how.
type Config struct {
	Pictures   string // path or URL
	Unlabelled string // path or URL of more images, without labels; "": none
	Model      string // as lookup.Open takes it; "": DefaultModel, or pixels alone if the hub does not answer; None: pixels alone
	Size       int    // at which the model sees images; 0: its own
	Next       int    // images to choose for labelling

	Labels  string            // as in dataset.Options
	Columns labelfile.Columns // of that file
	Assume  string            // as in dataset.Options
	Groups  string            // see intake.UseGroups
	Task    string            // what the labels are: a task's name; "": it is detected

	WorkerBinary string // not used
	Notice       func(text string)
	Progress     func(what, unit string) task.Progress

	// Remote computes the features of images, [images, width], in place of this process; may be nil.
	Remote func(context.Context, feature.Spec, []dataset.Image) ([]float32, error)
}

// Result is what was found. Its JSON is that of --json.
type Result struct {
	Findings    []Finding     `json:"findings"` // by kind, the most confident first
	SameClasses []SameClasses `json:"same_classes"`
	Accuracy    *Accuracy     `json:"accuracy,omitempty"`

	Problems      []string `json:"problems,omitempty"` // of the labels as a whole, such as that all are empty
	LabelsChecked bool     `json:"labels_checked"`     // wrong labels or missed objects were looked for

	// Where the labels are not classes. Classes are then the tags, or the values of the bins.
	Task  string      `json:"task,omitempty"`
	Score *task.Score `json:"score,omitempty"` // of a linear head, cross-validated; it replaces Accuracy

	Pictures   int      `json:"pictures"`
	Unlabelled int      `json:"unlabelled"`
	Classes    []string `json:"classes"`
	Leaked     int      `json:"leaked"`    // images of test and val with a duplicate, or an image of their series, in train
	InSeries   bool     `json:"in_series"` // so many images are in series that a random split flatters
	Model      string   `json:"model"`     // "": pixels alone
	Notes      []string `json:"notes"`

	from    *Collection
	groups  [][]int
	remarks []string // on what the review has left out
	place   string
	opened  parts
	judged  bool // wrong labels were looked for, even if they give no score
	sought  bool // missed objects were looked for
}

// Finding is a [review.Finding] by names.
type Finding struct {
	Kind      review.Kind `json:"kind"`
	Files     []string    `json:"files"` // below the folder
	Label     string      `json:"label,omitempty"`
	Suggested string      `json:"suggested,omitempty"`
	Score     float64     `json:"score"`
	Reason    string      `json:"reason"`
	Leak      bool        `json:"leak,omitempty"`     // some files are for training, and some for measuring
	Conflict  bool        `json:"conflict,omitempty"` // duplicates have different labels

	Missed []target.Rect `json:"missed,omitempty"` // where masks or boxes seem to lack an object, as fractions of the image

	images []int // of the collection; nil for a file that cannot be read
}

// SameClasses are two classes that are probably one.
type SameClasses struct {
	Classes [2]string `json:"classes"`
	Score   float64   `json:"score"`
}

// Accuracy is a [review.Accuracy].
type Accuracy struct {
	Pictures int     `json:"pictures"`
	Alike    float64 `json:"pictures_like_these"`
	Scenes   float64 `json:"new_scenes,omitempty"` // with InSeries
}

// Run checks images. The result must be closed.
func Run(ctx context.Context, c Config) (*Result, error) {
	opened, err := c.open(ctx)
	var r *Result
	if err == nil {
		r, err = c.run(ctx, opened)
	}
	if err != nil {
		return nil, errors.Join(err, opened.close())
	}
	r.place, r.opened = c.Pictures, opened
	return r, nil
}

func (c Config) run(ctx context.Context, opened parts) (*Result, error) {
	notes := []string{}
	note := func(text string) {
		notes = append(notes, text)
		c.Notice("note: " + text)
	}
	for _, text := range opened.notes() {
		note(text)
	}
	var model *weights.Model
	var file *featurefile.File
	var err error
	if npy.Named(c.Model) {
		file, err = c.openFile(ctx)
	} else {
		model, err = c.chooseModel(ctx, note)
	}
	if err != nil {
		return nil, err
	}
	all, err := c.read(ctx, opened)
	if err != nil {
		return nil, err
	}
	var features []float32
	var name string
	if model != nil {
		name = cmp.Or(c.Model, DefaultModel)
		features, err = c.features(ctx, model, all)
	} else if file != nil {
		name = c.Model
		all, features, err = fromFile(file, all, note)
	}
	if err != nil {
		return nil, err
	}
	r, err := all.Review(ctx, features, c.Next, c.Progress)
	if err != nil {
		return nil, err
	}
	if model != nil && all.dense != nil {
		if err := c.addMissed(ctx, model, r); err != nil {
			return nil, err
		}
	}
	if n := len(r.Of(review.Next)); n < c.Next {
		where := "put them outside the class folders, in a folder named unlabelled, or in --unlabelled"
		if !r.traits().ByClass {
			where = "leave them out of the label file, or put them in --unlabelled"
		}
		note(fmt.Sprintf("--next is %d, but there are only %d unlabelled images; %s", c.Next, n, where))
	}
	for _, text := range r.remarks {
		note(text)
	}
	r.Notes, r.Model = notes, name
	r.Problems, r.LabelsChecked = all.uninformative(), r.searched(review.Label)
	if c.Labels != source.None {
		r.Problems = append(r.Problems, all.unread(opened)...)
	}
	return r, nil
}

func (c Config) read(ctx context.Context, opened parts) (*Collection, error) {
	all := &Collection{}
	for _, p := range opened {
		bar := c.Progress(strings.TrimSpace("reading "+cmp.Or(p.folder, p.Split)), "images")
		_, err := all.Add(ctx, p.Source, p.folder, p.test, bar.Set)
		bar.Close()
		if errors.Is(err, imagefile.ErrImage) {
			return nil, usage.Mark(err)
		} else if err != nil {
			return nil, err
		}
	}
	for i, m := range all.Images {
		all.Pictures[i].Predicted = m.Predicted
	}
	if len(all.Pictures) == 0 {
		first := all.unreadable[0]
		return nil, usage.Mark(fmt.Errorf("no image in %s can be read; %s %s", opened[0].Place, first.Files[0], first.Reason))
	}
	return all, nil
}

// Close removes what was unpacked to read the images. No page can be written after it.
func (r *Result) Close() error { return r.opened.close() }

func (r *Result) traits() task.Traits { return tasks.Traits(r.Task) }

// Of returns the findings of a kind.
func (r *Result) Of(kind review.Kind) []Finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f Finding) bool { return f.Kind != kind })
}

// Review reviews the images, and chooses some to label next. meter is as Config.Progress. It may be nil, and so may features.
func (c *Collection) Review(ctx context.Context, features []float32, next int, meter func(what, unit string) task.Progress) (*Result, error) {
	defer c.Economise()()
	o, what := review.Options{Next: next, Threads: system.Threads()}, "comparing pixels"
	if features != nil {
		what = "comparing features"
	}
	if meter != nil {
		bar := meter(what, "images")
		defer bar.Close()
		o.Progress = bar.Set
	}
	set := review.Set{Classes: len(c.Classes), Images: c.Pictures, Features: features, Omitted: c.omitted}
	j := judge{Collection: c, features: features}
	if c.task != nil {
		set.Judge = j.run
	}
	report, err := review.Run(ctx, set, o)
	if err := cmp.Or(err, c.spill.Err()); err != nil {
		return nil, err
	}
	r := &Result{
		Findings: append([]Finding{}, c.unreadable...), SameClasses: []SameClasses{}, Pictures: len(c.Pictures), Classes: append([]string{}, c.Classes...),
		Task: c.name, Leaked: report.Leaked, InSeries: report.InSeries, from: c, groups: report.Groups, remarks: c.remarks(report),
		judged: report.Accuracy != nil || len(j.doubts) > 0,
	}
	for _, p := range c.Pictures {
		if !p.Labelled() {
			r.Unlabelled++
		}
	}
	for _, f := range report.Findings {
		r.Findings = append(r.Findings, c.finding(f))
	}
	if c.task != nil {
		j.report(r)
	}
	kinds := review.Kinds()
	slices.SortStableFunc(r.Findings, func(a, b Finding) int { return slices.Index(kinds, a.Kind) - slices.Index(kinds, b.Kind) })
	for _, t := range report.Twins {
		r.SameClasses = append(r.SameClasses, SameClasses{[2]string{c.class(t.Classes[0]), c.class(t.Classes[1])}, rounded(t.Score)})
	}
	if a := report.Accuracy; a != nil && a.Images > 0 {
		r.Accuracy = (&Accuracy{Pictures: a.Images, Alike: rounded(a.Alike)})
		if r.InSeries {
			r.Accuracy.Scenes = rounded(a.Scenes)
		}
	}
	return r, nil
}

// remarks say what the findings and the accuracy leave out.
func (c *Collection) remarks(report *review.Report) (lines []string) {
	for _, t := range report.Traits {
		lines = append(lines, fmt.Sprintf("most images of %s stand out (%s); this seems to define the class, so they are not listed as faults",
			plain.Text(c.class(t.Class)), t.Reason))
	}
	if n := len(subset.Where(len(c.Pictures), func(i int) bool { return c.Pictures[i].Predicted })); n > 0 {
		lines = append(lines, "left out of the score: "+plural.Count(n, "image")+" with predicted labels; if you have checked them all, pass --assume checked")
	}
	if a := report.Accuracy; a != nil && a.Skipped != nil {
		var names []string
		for _, label := range a.Skipped {
			names = append(names, c.class(label))
		}
		lines = append(lines, plain.Short("the accuracy leaves out classes with too few different images to hold any out: "+plain.Text(strings.Join(names, ", "))))
	}
	return lines
}

// Groups lists the images that belong on one side of a split, by their sums.
func (r *Result) Groups() [][]string {
	groups := make([][]string, len(r.groups))
	for g, images := range r.groups {
		for _, i := range images {
			groups[g] = append(groups[g], r.from.Pictures[i].Sum)
		}
	}
	return groups
}

// Leaks returns the held-out images that share a finding of a kind with an image to train on. All are given by their sums. The very same files do not
// count, since runs leave them out anyway.
func (r *Result) Leaks(kind review.Kind, train, held []string) []string {
	if len(r.Of(kind)) == 0 {
		return nil
	}
	trained, leaked := map[string]bool{}, map[string]bool{}
	for _, sum := range train {
		trained[sum] = true
	}
	for _, f := range r.Of(kind) {
		if slices.ContainsFunc(f.images, func(i int) bool { return trained[r.from.Pictures[i].Sum] }) {
			for _, i := range f.images {
				leaked[r.from.Pictures[i].Sum] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(held), func(sum string) bool { return !leaked[sum] || trained[sum] })
}

// Serial returns the sums of the images that seem to be in a series, and have no copy. It returns none unless the set is InSeries.
func (r *Result) Serial() map[string]bool {
	if !r.InSeries {
		return nil
	}
	serial := map[string]bool{}
	for _, kind := range []review.Kind{review.Series, review.Duplicate} {
		for _, f := range r.Of(kind) {
			for _, i := range f.images {
				serial[r.from.Pictures[i].Sum] = r.InSeries && kind == review.Series
			}
		}
	}
	return serial
}

func (c *Collection) finding(f review.Finding) Finding {
	out := Finding{Kind: f.Kind, Suggested: c.class(f.Suggested), Score: rounded(f.Score), Reason: f.Reason, images: f.Images}
	first, label := c.Pictures[f.Images[0]], -1
	for _, i := range f.Images {
		p := c.Pictures[i]
		out.Files, out.Leak = append(out.Files, c.paths[i]), out.Leak || p.Test != first.Test
		if p.Label >= 0 {
			out.Conflict, label = out.Conflict || f.Kind == review.Duplicate && label >= 0 && p.Label != label, p.Label
		}
	}
	out.Conflict = out.Conflict || f.Kind == review.Duplicate && c.conflict(subset.Pick(c.Pictures, f.Images))
	if f.Kind == review.Label {
		out.Label = c.class(label)
	}
	return out
}

func (c *Collection) class(label int) string {
	if label < 0 {
		return ""
	}
	return c.Classes[label]
}

func rounded(share float64) float64 { return math.Round(share*1e4) / 1e4 }
