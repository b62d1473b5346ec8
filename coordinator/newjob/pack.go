package newjob

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"pupil/coordinator/check"
	"pupil/coordinator/internal/lineage"
	"pupil/coordinator/job"
	"pupil/coordinator/recipe"
	"pupil/internal/app/extract"
	"pupil/internal/base/disk"
	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/internal/data/npy"
	"pupil/internal/data/partition"
	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
	"pupil/storage/dataset"
	"pupil/storage/location"
)

// maker makes one folder.
type maker struct {
	Config
	work   string // where it is made, before it is moved to its place
	result *Result
	noHub  error     // why the hub is not asked again; nil: it is
	began  time.Time // when Make did, plus the time of downloads
	until  time.Time // when the teachers' time is over
	inputs inputs
	parent *lineage.Parent // of an update
	file   *fileTeacher    // nil: the teacher is none, or its rows have been copied

	teacher *recipe.Model // the user's, or the default detector once it has been opened; nil: neither
	detects bool          // the teacher is a detector

	secondPace float64 // minutes that teacher.second takes for an image, if a trial has shown that
	samples    []int   // the training images in a random order; see sample
	tried      int     // labelled images that the workers' trials take; 0: not settled

	checked bool // a draft of the job has been found valid
	partial bool // some packed annotations leave classes unknown
	sampled int  // images on this machine, of those that are Packed

	detail int          // the shorter side that small objects need, in pixels
	frame  recipe.Frame // of images with masks or boxes

	shortlist []candidate // the students within the limits, if there are limits

	features func(take func(sum string, features []float32) error) error // streams the teacher's; nil: there are none
}

// traits are those of the job's task, once the labels have been read.
func (m *maker) traits() task.Traits { return tasks.Traits(m.result.Task) }

func (m *maker) make(ctx context.Context, name string) error {
	w := recipe.Requirements{Name: name, Train: dataset.SplitTrain, Minutes: m.Minutes, Small: m.Small}
	m.machines(&w)
	defer m.inputs.close()
	w.Cache = host.cache()
	var err error
	if w.Teacher, err = m.openTeacher(ctx); err != nil {
		return err
	}
	if m.teacher = w.Teacher; m.Update != nil {
		return m.makeUpdate(ctx, w)
	}
	if w.Start, err = m.open(ctx, "--start-from", m.Start, "start"); err != nil {
		return err
	}
	if m.Packed != nil {
		defer os.RemoveAll(filepath.Join(m.work, sampleFolder))
		defer os.RemoveAll(filepath.Join(m.work, dataset.SplitTrain))
		if err := m.fetchSample(ctx); err != nil {
			return fmt.Errorf("fetch a sample of the images: %w", err)
		}
	}
	if err := m.pack(ctx, &w); err != nil {
		return err
	}
	if err := m.keepRows(ctx, w.Teacher); err != nil {
		return err
	}
	if err := m.checkSingleClass(&w); err != nil {
		return err
	}
	if err := m.prepare(ctx, &w.Pictures); err != nil {
		return err
	}
	if m.traits().Dense {
		return m.makeDense(ctx, w)
	}
	before, err := m.chooseTeacher(ctx, &w)
	if err != nil {
		return err
	}
	if err := m.review(ctx, &w); err != nil {
		return err
	}
	return m.plan(ctx, w, before)
}

// chooseTeacher settles the networks, and has the teacher see the images. It returns the minutes that the run needs before its first step.
func (m *maker) chooseTeacher(ctx context.Context, w *recipe.Requirements) (minutes float64, err error) {
	if err := m.chooseNetworks(ctx, w); err != nil {
		return 0, err
	}
	if err := m.affordHead(w); err != nil {
		return 0, err
	}
	if err := m.split(ctx, w); err != nil { // with a teacher, few labels need no hold-out
		return 0, err
	}
	if err := errors.Join(m.warnSeen(ctx, "--teacher", w.Teacher, w.Test), m.warnSeen(ctx, "--start-from", w.Start, w.Test)); err != nil {
		return 0, err
	}
	if err := m.quantize(ctx, w); err != nil || !w.Head && !w.Stored() {
		return 0, err
	}
	if m.Packed != nil && npy.Named(m.Teacher) { // which has nothing to compute, and may be too large to try
		return 0, nil
	}
	return m.teach(ctx, w)
}

// plan gives the job its length and writes it. The run needs some minutes before its first step, to extract the remaining features.
func (m *maker) plan(ctx context.Context, w recipe.Requirements, before float64) error {
	if m.Inclusive {
		w.Left = func() float64 { return m.remaining() - before }
	}
	w.Partial, m.detects = m.partial, w.Detects
	r, err := recipe.Choose(w)
	if err != nil {
		return usage.Mark(err)
	}
	step, teacher, err := m.fit(ctx, r)
	if err != nil {
		return err
	}
	if most := m.maxWorkers(r.Summary()); most > 0 && m.delegates() && m.Extract == nil { // only so many may extract features, too
		before *= float64(m.Workers) / float64(most)
		r.Fit(step, teacher)
	}
	m.result.Summary, m.result.MaxWorkers, m.result.Refit = r.Summary(), m.maxWorkers(r.Summary()), w.Refit != ""
	m.result.Minutes += m.extractionMinutes(before) + w.HeadMinutes()
	m.result.Sooner = r.Sooner(m.fixedMinutes(w), m.extractionMinutes(before))
	if r.Saturated() {
		m.Notice(fmt.Sprintf("the job ends early: %g epochs teach all that these images can, so more minutes or machines would gain nothing", m.result.Epochs))
	}
	for _, text := range r.Warnings() {
		m.warn("%s", text)
	}
	m.warnOvertime()
	if m.Packed != nil { // it is the sample's
		m.result.Listing = ""
	}
	return m.write(r)
}

// extraction says how the job for some requirements would extract its teacher's features. The first call also checks that job, so that a wrong prompt
// or student is refused before the teacher spends minutes on the images.
func (m *maker) extraction(w recipe.Requirements) (o extract.Options, err error) {
	r, err := recipe.Choose(w)
	if err != nil {
		return o, usage.Mark(err)
	}
	if !m.checked {
		if _, err := m.decode(r, nil); err != nil {
			return o, err
		}
		m.checked = true
	}
	o = extract.Options{Task: w.Task, Train: w.Train, Test: cmp.Or(w.Test, w.Spare), Partial: m.partial, DefaultSize: r.Summary().Size}
	if m.Packed != nil { // this machine has only the sample
		o.Train, o.Test = dataset.SplitTrain, ""
	}
	o.Teacher, o.Views = r.Teacher()
	o.Folder, err = filepath.Abs(m.work)
	return o, err
}

// spec is the job of a recipe as it stands, with overrides.
func (m *maker) spec(r *recipe.Recipe, overrides []string) (*job.Spec, error) {
	spec, err := m.decode(r, overrides)
	if err != nil {
		return nil, err
	}
	folder, err := filepath.Abs(m.work)
	if m.Packed != nil { // this machine has only the sample
		spec.Dataset.Train, spec.Dataset.Validation, spec.Dataset.Test = dataset.SplitTrain, "", ""
		if spec.Batch > m.sampled {
			spec.Batch, spec.Lanes = spec.Batch/spec.Lanes, 1
		}
	}
	spec.Resolve(folder)
	return spec, err
}

// decode is spec with the paths of the job file.
func (m *maker) decode(r *recipe.Recipe, overrides []string) (*job.Spec, error) {
	data, err := r.Encode()
	if err != nil {
		return nil, err
	}
	return job.Decode(data, m.result.Job, overrides)
}

func (m *maker) write(r *recipe.Recipe) error {
	data, err := r.Encode()
	if err != nil {
		return err
	}
	if p := m.Packed; p != nil && p.Rest != nil {
		section, err := packSection(p.Rest)
		if err != nil {
			return err
		}
		data = append(data, section...)
	}
	return disk.Write(filepath.Join(m.work, File), 0o644, disk.Bytes(data))
}

// enough is the shorter side of a packed image, in pixels: a quarter of it, cut out at random, nearly fills the largest network of a recipe.
// Photographs of phones would take longer to decode than the student takes to learn from them.
const enough = check.Side

// pack packs the images, and describes them in w.
func (m *maker) pack(ctx context.Context, w *recipe.Requirements) error {
	if m.Faces {
		return m.packFaces(ctx, w)
	}
	if w.Teacher != nil && len(w.Teacher.Landmarks) > 0 {
		m.warn("the teacher expects aligned faces; unless the images are such, add --faces")
	}
	parts, err := m.openLabelled(ctx)
	if err != nil {
		return err
	}
	all := parts[0]
	w.Task, m.result.Task = all.Task, all.Task
	if m.traits().Dense {
		if err := m.checkDense(w.Task); err != nil {
			return err
		}
	}
	if m.traits().ByClass && sameClasses(all.Classes, w.Teacher) { // in another order the labels would not be the teacher's outputs
		partition.Relabel(all, w.Teacher.Classes)
		w.Expert = len(all.Classes) > 1
	}
	unlabelled, err := m.separate(all)
	if err != nil {
		return err
	}
	if m.Unlabelled != "" {
		more, err := m.openUnlabelled(ctx)
		if err != nil {
			return err
		}
		unlabelled, all.Refused = append(unlabelled, more.Images...), append(all.Refused, more.Refused...)
	}
	if unlabelled, err = m.pairRows(parts, unlabelled); err != nil {
		return err
	}
	if err := checkClasses(len(all.Images)+len(unlabelled), len(all.Classes), unlabelled != nil); err != nil {
		return err
	}
	if err := m.applyLimits(w, len(all.Classes)); err != nil {
		return err
	}
	w.Head, w.Prompt = unlabelled != nil, m.prompt()
	return m.packAll(ctx, parts, unlabelled, w)
}

// packAll packs the images to measure with, from the other splits or else from all, and those to train on.
func (m *maker) packAll(ctx context.Context, parts dataset.Parts, unlabelled []dataset.Image, w *recipe.Requirements) (err error) {
	p, all, folder := &m.inputs, parts[0], check.Folder(parts, 0)
	p.labelled, p.ownSplit = all, len(parts) > 1
	if len(all.Images) > 0 || len(unlabelled) == 0 {
		if p.survey, err = m.inspect(ctx, all, folder); err != nil {
			return err
		}
		w.Pictures.Side = p.survey.Side
		if len(parts) == 1 && (len(all.Classes) > 1 || !m.traits().ByClass) {
			if err := m.startBeforeRefit(ctx, w); err != nil {
				return err
			}
			if err := m.prepareHoldOut(ctx, w.Start); err != nil {
				return err
			}
		}
	}
	if len(parts) > 1 && m.HoldOut != 0 {
		m.warn("--hold-out has no effect, because the images come with their own %s split", parts[len(parts)-1].Split)
	}
	for i := 1; i < len(parts); i++ { // test comes after val, and counts
		s := parts[i]
		w.Sealed = s.Split == dataset.SplitTest
		if m.traits().ByClass && !m.Faces {
			m.compareClasses(s.Split, all.Classes, s.Classes)
		}
		if i < len(parts)-1 {
			err = m.packValidation(ctx, s, w)
		} else {
			err = m.packTest(ctx, s, s.Split, w)
		}
		if err != nil {
			return err
		}
		if _, err := m.survey(ctx, s, check.Folder(parts, i), true, s.Split+" images"); err != nil {
			return err
		}
	}
	if err := m.addUnlabelled(ctx, unlabelled, folder, &w.Pictures); err != nil {
		return err
	}
	w.Pictures.Long = p.all.Long()
	return m.split(ctx, w)
}

// openLabelled finds the user's images and says what it understood. Of the other splits it keeps those that can measure the first.
func (m *maker) openLabelled(ctx context.Context) (dataset.Parts, error) {
	o := dataset.SourceOptions{Task: m.Task, Labels: m.Labels, Columns: m.Columns, Assume: m.Assume, Named: m.Classes != nil && m.Update == nil}
	parts, err := m.openImages(ctx, m.Pictures, o)
	if m.Classes != nil && errors.Is(err, dataset.ErrNotClasses) { // folders that --classes does not name give no labels anyway
		o.Labels = dataset.LabelsFolders
		parts, err = m.openImages(ctx, m.Pictures, o)
	}
	if err != nil {
		return nil, err
	}
	if m.Packed == nil { // else the workers have described all the images
		for _, line := range parts.Describe() {
			m.explain(line)
		}
	}
	if at := slices.IndexFunc(parts[0].Classes, check.IsUnlabelled); at >= 0 && tasks.Traits(parts[0].Task).ByClass {
		m.explain(fmt.Sprintf("  %s is not a class: its images are unlabelled", parts[0].Classes[at]))
	}
	m.warnOtherFiles(parts[0])
	useful := dataset.Parts{parts[0]}
	for _, s := range parts[1:] {
		m.warnOtherFiles(s)
		if partition.Measures(s, parts[0]) {
			useful = append(useful, s)
		} else {
			m.warn("%s is left out, because it has no labels to evaluate with; to train on it, pass its folder to --unlabelled", s.Split)
		}
	}
	return useful, nil
}

// openImages finds the images of a place, which are read no larger than they are packed.
func (m *maker) openImages(ctx context.Context, place string, o dataset.SourceOptions) (dataset.Parts, error) {
	var bar Progress // only where there are clips
	if m.Progress != nil {
		o.Progress = func(done, total int) {
			if bar == nil {
				bar = m.Progress("decoding", "clips")
			}
			bar.Set(done, total)
		}
	}
	parts, err := tasks.Read(ctx, place, o)
	if bar != nil {
		bar.Close()
	}
	if err != nil {
		return nil, usage.Mark(err)
	}
	err = m.glance(ctx, parts[0])
	m.admit(parts)
	return parts, err
}

// admit makes some sources part of the job's input.
func (m *maker) admit(parts dataset.Parts) {
	m.measureObjects(parts[0])
	for _, s := range parts {
		m.list(s)
		if m.Update == nil && !m.Faces { // an update first looks for the files that it knows, and small faces need all pixels
			s.Smaller(m.side())
		}
	}
	m.inputs.sources = append(m.inputs.sources, parts...)
}

// packTest packs images to measure accuracies with.
func (m *maker) packTest(ctx context.Context, s *dataset.Source, name string, w *recipe.Requirements) error {
	manifest, err := m.importInto(ctx, s, name)
	m.result.HeldOut, w.Pictures.Held, w.Test = manifest.Count, manifest.Count, name
	return err
}

// packValidation packs a val split that comes with a test split.
func (m *maker) packValidation(ctx context.Context, s *dataset.Source, w *recipe.Requirements) error {
	if m.Faces || len(s.Classes) == 0 { // a student without a classifier has nothing to choose
		m.Notice("test measures the student, and val is not used; to learn from its images, move them to train")
		return nil
	}
	manifest, err := m.importInto(ctx, s, dataset.SplitValidation)
	m.useValidation(w, dataset.SplitValidation, manifest.Count)
	return err
}

func (m *maker) useValidation(w *recipe.Requirements, place string, images int) {
	w.Validation, w.Pictures.Validation = place, images
	m.Notice(fmt.Sprintf("val (%s) chooses the student's thresholds, and test only measures it", plural.Count(images, "image")))
}

// survey reads some images, and adds them to those that are reviewed.
func (m *maker) survey(ctx context.Context, s *dataset.Source, folder string, test bool, unit string) (*dataset.Survey, error) {
	bar := m.Progress("reading", unit)
	defer bar.Close()
	return m.inputs.all.Add(ctx, s, folder, test, bar.Set)
}

// inspect surveys the images, and reports what their owner may want to know.
func (m *maker) inspect(ctx context.Context, s *dataset.Source, folder string) (*dataset.Survey, error) {
	survey, err := m.survey(ctx, s, folder, false, "images")
	if err != nil {
		return nil, err
	}
	if n := s.Larger(); n > 0 {
		m.explain(fmt.Sprintf("large images (%d) are resized to %d pixels on the shorter side, which makes training much faster", n, m.side()))
	}
	m.reportDuplicates(survey.Twins)
	m.reportNearDuplicates(survey)
	m.warnFewClips(s)
	return survey, nil
}

// byClass counts the images of each class.
func byClass(s *dataset.Source) []int {
	counts := make([]int, len(s.Classes))
	for _, image := range s.Images {
		if image.Label >= 0 {
			counts[image.Label]++
		}
	}
	return counts
}

// importInto packs a source into a folder of the job.
func (m *maker) importInto(ctx context.Context, s *dataset.Source, folder string) (dataset.Manifest, error) {
	url, err := location.FromPath(filepath.Join(m.work, folder))
	if err != nil {
		return dataset.Manifest{}, err
	}
	b, err := location.Open(ctx, url)
	if err != nil {
		return dataset.Manifest{}, err
	}
	m.partial = m.partial || slices.ContainsFunc(s.Images, func(image dataset.Image) bool { return target.Partial(image.Target) })
	bar := m.Progress("packing "+folder, "images")
	o := dataset.ImportOptions{KeepGoing: true, Progress: bar.Set}
	if p := m.parent; p != nil {
		o.Base = map[string]*dataset.Dataset{dataset.SplitTrain: p.Train, dataset.SplitTest: p.Test}[folder]
	}
	manifest, refused, err := dataset.Import(ctx, b, s, o)
	bar.Close()
	for _, r := range refused {
		m.result.LeftOut = append(m.result.LeftOut, LeftOut{r.Origin, r.Reason})
	}
	return manifest, err
}

// sameClasses says whether a teacher has these classes, in any order.
func sameClasses(classes []string, teacher *recipe.Model) bool {
	return teacher != nil && slices.Equal(slices.Sorted(slices.Values(classes)), slices.Sorted(slices.Values(teacher.Classes)))
}
