package plan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"pupil/coordinator/plan/recipe"
	"pupil/coordinator/plan/threshold"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/base/usage"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/model"
	"pupil/internal/net/arch"
	"pupil/internal/task/detector"
	"pupil/internal/task/scene"
	"pupil/internal/teach/extract"
	"pupil/internal/zoo/stock"
)

// This file holds the teacher that finds objects by their names.

// openDetector returns the teacher that the user has given, or else the default detector.
func (p planner) openDetector(ctx context.Context, given *recipe.Model) (*recipe.Model, error) {
	if p.Teacher != "" {
		return given, nil
	}
	return p.models.fetch(ctx, "the teacher", stock.OWLViT)
}

// chooseDetector makes a detector the teacher, unless the annotations show that it is of no use.
func (s *selector) chooseDetector(ctx context.Context, d draft) (teaching, error) {
	t := teaching{names: d.teacher.names, inRun: true}
	named, err := s.unannotated(ctx, d)
	if err != nil {
		return t, err
	}
	if m := d.teacher.model; m != nil && m.Finds {
		return s.chooseTrained(d, named)
	}
	if d.split.unlabelled > 0 {
		t.model, err = s.openDetector(ctx, d.teacher.model)
	}
	switch missing := t.model == nil || !t.model.Detects; {
	case ctx.Err() != nil:
		return t, ctx.Err()
	case len(named) > 0 && err != nil:
		return t, fmt.Errorf("%w; %s", err, offlineAdvice("--teacher", stock.OWLViT))
	case len(named) > 0 && missing:
		return t, usage.Errorf("no annotation shows %s; to learn from names alone, give unlabelled images and a detector as the teacher, such as the default %s",
			some(named), stock.OWLViT.Address())
	case err != nil:
		s.notice(fmt.Sprintf("no detector is tried as the teacher: %v", err))
		return t, nil
	case missing:
		return t, nil
	}
	t.head, t.detects, t.labelled = true, true, min(d.split.targets, scene.HeadImages)
	t.prompt, t.descriptions = cmp.Or(t.prompt, stock.Prompt("")), cmp.Or(t.descriptions, classname.Descriptions(s.Descriptions).String())
	aspect := cmp.Or(d.views.Frame.Aspect, 1)
	longerSide := int(float64(d.views.Side) * max(aspect, 1/aspect))
	t.tiles = shapeOf(t.model).Tiles(d.survey.objects.small, longerSide)
	s.startClock(d)
	if t.int8 = s.executor.quantizes(t.model); s.Teacher != "" { // the default detector is known to bear int8
		t.network, err = s.quantize(ctx, d.with(t))
	}
	if err != nil || d.split.targets == 0 {
		return t, err
	}
	return s.tryDetector(ctx, d.with(t), len(named) > 0 || s.Teacher != "")
}

func shapeOf(m *recipe.Model) detector.Network {
	return detector.Network{Size: m.Size, Grid: m.Size / m.Patch}
}

// unannotated lists the classes of --classes, or of an update's old words, that no annotation shows.
func (s *selector) unannotated(ctx context.Context, d draft) ([]string, error) {
	if d.teacher.prompt == "" {
		return nil, nil
	}
	targets, err := d.split.train.data.Targets(ctx)
	boxed := target.Boxed(targets)
	return slices.DeleteFunc(slices.Clone(d.split.classes), func(class string) bool { return boxed[class] }), err
}

// tryDetector cross-validates the draft's detector on the annotated images. It dismisses a poor one, unless that is needed.
func (s *selector) tryDetector(ctx context.Context, d draft, needed bool) (teaching, error) {
	const tried = 20 // images
	t := d.teacher
	trial, err := s.try(ctx, d, tried, s.budget.share(trialShare))
	if errors.Is(err, model.ErrWords) && !needed { // such as a name that is too long to read
		s.notice(fmt.Sprintf("no detector is tried as the teacher: %v", err))
		return t.dismissed(), nil
	} else if err != nil {
		return t, err
	}
	chosen := needed || trial.Accuracy >= threshold.UsefulDetector
	t.trials = append(t.trials, Trial{cmp.Or(s.Teacher, stock.OWLViT.Name), trial.Accuracy, trial.Tried, chosen})
	found := fmt.Sprintf("cross-validated on %s, %s reaches %s", plural.Count(trial.Tried, "annotated image"), t.model.Architecture, figure(trial))
	switch {
	case trial.Tried == 0:
	case !chosen:
		s.explain(found + ", too little to label the others")
	case trial.Accuracy < threshold.UsefulDetector:
		s.warn("%s, so the student will learn many wrong boxes", found)
	default:
		s.explain(found + ", so it labels the others")
	}
	if !chosen {
		return t.dismissed(), nil
	}
	return t, nil
}

// tunes reports whether a detector may get a namer and a reduced input. Both were measured only with the default one's design.
func (s *selector) tunes(m *recipe.Model) bool {
	return stock.OWLViT.Is(m.Location) || m.Architecture == "owlvit" && m.Patch == 32
}

// chooseNamer returns the network that settles the classes of the detector's boxes, if there are several and annotations do not teach them all.
func (s *selector) chooseNamer(ctx context.Context, d draft) (network, error) {
	named, err := s.unannotated(ctx, d)
	if err != nil || len(named) == 0 || len(d.split.classes) < 2 || !s.tunes(d.teacher.model) {
		return network{}, err
	}
	model, err := s.fetchOptional(ctx, d, "a second teacher", stock.SigLIP)
	if ctx.Err() != nil {
		return network{}, ctx.Err()
	} else if err != nil {
		return s.withoutNamer(err), nil
	}
	s.explain(model.Architecture + " names the boxes whose class is in doubt (teacher.second)")
	return network{model: model, int8: s.executor.quantizes(model)}, nil
}

func (s *selector) withoutNamer(why error) network {
	s.fallBack("the detector may confuse similar classes, since %s is not available to tell them apart: %v", stock.SigLIP.Address(), why)
	return network{}
}

// reduceInput returns a smaller input for the detector if its own would take much of the time, and a sample shows large objects of every class. Otherwise it
// returns 0. minutes is the pace at that size. The sample is seen at the smaller size, so its time is lost only where objects are small.
func (s *selector) reduceInput(ctx context.Context, d draft) (size int, minutes float64, err error) {
	const (
		usualPace = 1.0 / 60 // minutes for an image on one core; it is not measured, so that a second try chooses alike and finds the cache filled
		brief     = 0.2      // of the minutes
		perClass  = 8        // images of the sample
	)
	t, small := &d.teacher, d.survey.objects.small
	ample := allowance{s.budget.share(brief), s.executor.speed().power}.covers(usualPace/s.executor.speed().whole(), t.labelled+d.split.unlabelled)
	if ample || !s.tunes(t.model) || 0 < small && small < detector.Large {
		return 0, 0, nil
	}
	t.size, t.unlabelled = shapeOf(t.model).Reduced(), perClass*max(2, len(d.split.classes))
	t.labelled = min(t.labelled, t.unlabelled)
	sample, err := s.extract(ctx, d, "measuring objects", extract.TeachConfig{Minutes: s.left().minutes / 3})
	if err != nil || sample.Unseen != nil || !detector.AreLarge(sample.Targets) {
		return 0, 0, err
	}
	s.explain(fmt.Sprintf("the objects are large, so the teacher saves time with %d pixels instead of %d (teacher.size)", t.size, t.model.Size))
	return t.size, pace(&sample.Look), nil
}

// detect has the detector label as many images as it has time for. It is an error if the detector does not see a class.
func (s *selector) detect(ctx context.Context, d draft) (t teaching, err error) {
	if d.teacher.second, err = s.chooseNamer(ctx, d); err != nil {
		return t, err
	}
	if t, err = s.findObjects(ctx, d); errors.Is(err, detector.ErrNamer) && errors.Is(err, model.ErrWords) { // as without its tokenizer
		d.teacher.second = s.withoutNamer(err)
		return s.findObjects(ctx, d)
	}
	return t, err
}

// findObjects is detect, once the namer is chosen.
func (s *selector) findObjects(ctx context.Context, d draft) (_ teaching, err error) {
	if d.teacher.size, d.teacher.pace, err = s.reduceInput(ctx, d); err != nil {
		return d.teacher, err
	}
	if tiles := d.teacher.tiles; tiles > 1 {
		s.explain(fmt.Sprintf("the objects are small, so the teacher also sees each image in %d x %[1]d tiles (teacher.head.tiles)", tiles))
	}
	t, result, err := s.label(ctx, d, "finding objects")
	if err != nil {
		return t, err
	}
	var run allowance // none if this machine has used the teacher's time
	if run.speedup = s.executor.speed().power; s.executor.speed().deferred || !s.Inclusive && s.executor.speed().others {
		run.minutes = s.share(d).minutes
	}
	each, seen, all := cmp.Or(pace(t.look), t.pace), t.look.Seen, t.labelled+d.split.unlabelled
	affordable, _ := run.afford(each, all)
	affordable = max(affordable, seen)
	if err := s.refuseUnseen(result.Unseen, affordable > seen, affordable < all); err != nil {
		return t, err
	}
	if affordable < all {
		t.unlabelled = max(1, affordable-t.labelled)
		t.advice = s.reportPartlySeen(d, each, t.unlabelled, d.split.unlabelled)
	}
	if d.split.targets == 0 {
		t.objects = sizesOf(d.survey.task, result.Targets)
	}
	_, t.before = s.left().afford(each, affordable-seen)
	_, t.after = s.left().afford(each, d.split.spare.images)
	return t, nil
}

// refuseUnseen ends with the teacher's complaint, and keeps its sheet next to the job's folder. If the run will see more images, it only warns.
func (s *selector) refuseUnseen(unseen error, sample, hurried bool) error {
	switch {
	case unseen == nil:
		return nil
	case sample:
		s.warn("%v; the run stops if the other images do not show more", unseen)
		return nil
	case hurried:
		unseen = fmt.Errorf("%w; with more --minutes it would see more images", unseen)
	}
	if file := filepath.Clean(s.Folder) + "-" + SheetFile; os.Rename(s.work.path(SheetFile), file) == nil { // there may be none
		unseen = fmt.Errorf("%w; %s shows what it caught", unseen, file)
	}
	return usage.Mark(unseen)
}

// ownNames is the prompt of such a teacher, which looks the names up as they are.
const ownNames = "{}"

// findClasses takes the classes that the teacher finds in a sample of the images, since neither the user nor an annotation names any.
func (v *surveyor) findClasses(ctx context.Context, s *dataset.Source) error {
	const most, clear = 100, 0.5 // images, and a score
	teacher, sample := v.given.model, subset.Spread(s.Images, most)
	bar := v.Progress("finding the classes", "images")
	defer bar.Close()
	targets, err := extract.Glance(ctx, v.work.place(teacher), model.Words{Classes: teacher.Classes}, clear, sample, func(done int) { bar.Set(done, len(sample)) })
	if err != nil {
		return err
	}
	images := map[string]int{}
	for i := range targets {
		for class := range target.Boxed(targets[i : i+1]) {
			images[class]++
		}
	}
	least, among := 1+len(sample)/40, plural.Count(len(sample), "image") // a detector of many classes makes a stray mistake in most samples
	if v.Classes = slices.DeleteFunc(slices.Clone(teacher.Classes), func(class string) bool { return images[class] < least }); len(v.Classes) == 0 {
		return usage.Errorf("--teacher clearly finds next to nothing in a sample of %s; if the objects are rare, name their classes with --classes", among)
	}
	if len(v.Classes) < len(teacher.Classes) {
		v.notice(fmt.Sprintf("the student learns %s, which the teacher finds in %d or more of %s; --classes chooses others of its %d",
			some(v.Classes), least, among, len(teacher.Classes)))
	}
	v.measureTargets(s.Task, targets)
	return nil
}

// chooseTrained has the user's detector label the unlabelled images. It must have the classes that no annotation shows, which are named. A detector that is of
// no use for that may still get a head on its patches, unless it gives nothing but boxes.
func (s *selector) chooseTrained(d draft, named []string) (teaching, error) {
	m := d.teacher.model
	t := teaching{model: m, head: true, detects: true, inRun: true}
	t.prompt, t.descriptions = ownNames, cmp.Or(d.teacher.descriptions, classname.Descriptions(s.Descriptions).String())
	sources, err := classname.Parse(t.descriptions)
	if err != nil {
		return t, err
	}
	finder, err := detector.NewTrained(m.Classes, d.split.classes, sources)
	if err == nil {
		err = finder.Require(named)
	}
	if d.split.unlabelled == 0 {
		err = errors.New("all images to train on are annotated, so a detector has none to label; add images with --unlabelled, " +
			"ignore the annotations with --labels none, or leave out --teacher")
	}
	if err != nil && (len(named) > 0 || m.Architecture == arch.ONNX && m.Stride == 0) {
		return t, usage.Errorf("--teacher: %w", err)
	} else if err != nil {
		s.notice(fmt.Sprintf("--teacher gives no boxes: %v", err))
		return teaching{}, nil
	}
	if err := finder.Require(d.split.classes); err != nil {
		s.warn("some classes are learned from the annotations alone: %v", err)
	}
	t.labelled = min(1, d.split.targets) // nothing is fitted to annotations, and 0 would mean all
	s.startClock(d)
	return t, nil
}
