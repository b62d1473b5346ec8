package plan

import (
	"context"
	"fmt"
	"os"
	"slices"

	"pupil/coordinator/plan/check"
	"pupil/coordinator/plan/lineage"
	"pupil/coordinator/plan/recipe"
	"pupil/coordinator/plan/shrinker"
	"pupil/internal/base/plural"
	"pupil/internal/data/dataset"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/partition"
	"pupil/internal/data/site"
	"pupil/internal/data/splitname"
	"pupil/internal/learn/confidence"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
)

// survey is what the user has given. The images stay open until the job is made, because the teacher can change which of them are held out.
type survey struct {
	task    string
	listing string // as in Result
	faces   bool   // the images are faces, aligned for the teacher
	sample  bool   // the images are only a sample of those that the executor packs

	given     teaching      // what the flags and the labels say about the teacher
	start     *recipe.Model // of --start-from, or the student that an update continues
	shortlist []candidate   // the students within --max-ms and --max-mb
	update    *continuation // nil: the student is a first one

	replaces bool              // the student is to take its teacher's place
	uncut    *shrinker.Network // the teacher, until it has been cut; nil: the student is another network

	labelled         *dataset.Source
	inspection       *dataset.Survey // of labelled; nil if that has no images
	unlabelled       []dataset.Image
	checksums        []string        // of unlabelled
	learned          map[string]bool // the checksums of the images that the initial weights or the teacher have learned
	assisted         bool            // some labels were given beside a model's guess
	copies           map[string]bool // those of them that are only copies of such
	sites            []string        // the names of those that the user has given
	atSites          []dataset.Image // their labelled images; the others are among the unlabelled
	siteSums         []string        // of atSites
	withheld         []string        // the sites whose images the teacher must not label; "" stands for home
	toLabel          []string        // where some of those images lie
	validation, test *dataset.Source // the user's own splits, or nil. A val split without a test split takes its place

	recalls confidence.Recalls // that the student must reach

	holdOut   float64 // as in Config
	ownSplit  bool    // the user has held out images
	autoSplit bool    // the splitter may hold out labelled images
	sealed    bool    // the user's held-out images must not decide when training ends

	side    int // the median of the images' shorter sides, in pixels
	objects objectSizes

	all    check.Collection // every image that has been read
	pixels *check.Result    // the review of all by their pixels; nil until one is needed
	groups [][]string       // the checksums of images that belong in one split
	serial map[string]bool  // those of the images that seem to be in a series

	grouping string // the rule by which images have their Group; "": none has one
	detected bool   // Pupil has found that rule
	noGroups bool   // the user has declined groups

	meter   func(what, unit string) task.Progress // as Config.Progress
	sources []*dataset.Source
	crops   *os.File // has the faces that were cut out of the images; nil: there are none
}

func (s *survey) traits() task.Traits { return tasks.Traits(s.task) }

func (s *survey) close() {
	for _, source := range s.sources {
		source.Close() // temporary files only
	}
	if s.crops != nil {
		s.crops.Close()
		os.Remove(s.crops.Name())
	}
}

// join keeps the copies and series that a review has found in one split. In an update, a group with an old training image is trained on.
func (s *survey) join(found *check.Result) {
	groups := found.Groups()
	s.serial = found.Serial()
	if s.groups = append(s.groups, groups...); s.inspection == nil {
		return
	}
	s.inspection.Join(groups)
	for _, sums := range groups {
		if s.update != nil && slices.ContainsFunc(sums, func(sum string) bool { return s.inspection.Seen[sum] }) {
			for _, sum := range sums {
				s.inspection.Seen[sum] = true
			}
		}
	}
}

// comparePixels reviews all images that have been read so far by their pixels, unless that is done, and keeps their groups together.
func (s *survey) comparePixels(ctx context.Context) (err error) {
	if len(s.all.Pictures) == 0 || s.pixels != nil && s.pixels.Pictures == len(s.all.Pictures) { // without any, packing says why
		return nil
	}
	if s.pixels, err = s.all.Review(ctx, nil, 0, s.meter); err == nil {
		s.join(s.pixels)
	}
	return err
}

// surveyor makes a survey. It has its own copy of the Config, in which it notes how the images are really to be read.
type surveyor struct {
	planner
	*survey
	file   *fileTeacher // nil: the teacher is not a file of features
	detail int          // the shorter side that small objects need, in pixels

	listsOnly bool // nothing will be packed, so no network needs to run
}

// takeSurvey opens the networks that the user has named, and reads the images. The caller closes the survey, also after an error.
func (p planner) takeSurvey(ctx context.Context) (*survey, error) {
	v := &surveyor{planner: p, survey: &survey{holdOut: p.HoldOut, meter: p.Progress}}
	err := v.run(ctx)
	if err == nil {
		err = v.markLearned(ctx)
	}
	if err == nil {
		err = v.markAssisted(ctx)
	}
	if err == nil {
		v.recalls, err = v.chooseRecalls(ctx)
	}
	return v.survey, err
}

func (v *surveyor) run(ctx context.Context) (err error) {
	if len(v.Sites) > 0 && (v.Faces || v.Shrink != 0) {
		return errSiteNeedsLabels
	}
	if v.Update != nil {
		return v.readUpdate(ctx)
	}
	sample, err := v.executor.sample(ctx)
	if err != nil {
		return fmt.Errorf("fetch a sample of the images: %w", err)
	}
	if v.sample = sample != ""; v.sample { // which is a packed dataset
		v.Pictures, v.Unlabelled, v.Labels, v.Columns, v.Groups, v.holdOut = sample, "", "", labelfile.Columns{}, "", -1
	}
	if v.given.model, err = v.openTeacher(ctx); err != nil {
		return err
	}
	if v.start, err = v.models.open(ctx, "--start-from", v.Start, startFolder); err != nil {
		return err
	}
	if err := v.checkStart(ctx); err != nil {
		return err
	}
	if v.Detections {
		return v.readDetected(ctx)
	}
	if v.Faces {
		return v.readFaces(ctx)
	}
	if err := v.considerShrinking(ctx); err != nil {
		return err
	}
	if err := v.readImages(ctx); err != nil {
		return err
	}
	return v.keepRows(ctx)
}

// readImages finds the images and their labels. It refuses what no job can take before it decodes them.
func (v *surveyor) readImages(ctx context.Context) error {
	teacher := v.given.model
	if teacher != nil && len(teacher.Landmarks) > 0 {
		v.warn("the teacher expects aligned faces; unless the images are such, add --faces")
		v.faces = v.replaces
	}
	parts, err := v.openLabelled(ctx)
	if err == nil && v.replaces {
		err = v.dropForeignLabels(parts)
	}
	if err != nil {
		return err
	}
	train := parts[0]
	v.task = train.Task
	if err := v.checkFlags(); err != nil {
		return err
	}
	if v.knowsClasses(teacher, train.Classes) { // in another order the labels would not be the teacher's outputs
		partition.Relabel(train, teacher.Classes)
		v.given.expert = len(train.Classes) > 1
	}
	unlabelled, err := v.separate(train)
	if err != nil {
		return err
	}
	more := new(dataset.Source)
	if v.Unlabelled != "" {
		if more, err = v.openUnlabelled(ctx); err != nil {
			return err
		}
	}
	if err := v.addSites(ctx, train, more); err != nil {
		return err
	}
	unlabelled, train.Refused = append(unlabelled, v.takeLabelled(more)...), append(train.Refused, more.Refused...)
	if len(unlabelled) == 0 && v.Unlabelled == "" && len(v.Sites) > 0 {
		unlabelled = nil // which needs no teacher
	}
	if v.replaces && !v.given.expert {
		train.Images, unlabelled = append(train.Images, unlabelled...), nil
	}
	if unlabelled, err = v.pairRows(parts, unlabelled); err != nil {
		return err
	}
	if err := checkClasses(len(train.Images)+len(unlabelled), len(train.Classes), unlabelled != nil); err != nil {
		return err
	}
	if v.shortlist, err = v.withinLimits(v.survey, len(train.Classes)); err != nil {
		return err
	}
	v.given.head, v.given.prompt = unlabelled != nil && !v.replaces, v.prompt()
	v.startTeacher(ctx)
	return v.readAll(ctx, parts, unlabelled)
}

// knowsClasses reports whether a teacher, which may be nil, is a classifier for just these classes, in any order.
func (s *survey) knowsClasses(teacher *recipe.Model, classes []string) bool {
	return teacher != nil && s.traits().ByClass && slices.Equal(slices.Sorted(slices.Values(classes)), slices.Sorted(slices.Values(teacher.Classes)))
}

// readAll decodes the images of the user's splits, and the unlabelled ones.
func (v *surveyor) readAll(ctx context.Context, parts dataset.Parts, unlabelled []dataset.Image) error {
	train, folder := parts[0], check.Folder(parts, 0)
	v.labelled, v.ownSplit = train, len(parts) > 1
	if len(train.Images) > 0 || len(unlabelled) == 0 {
		if err := v.inspect(ctx, folder); err != nil {
			return err
		}
		if !v.ownSplit && v.supervised() {
			if err := v.prepareHoldOut(ctx); err != nil {
				return err
			}
		}
	}
	for i, s := range parts[1:] { // test comes after val
		v.validation, v.test, v.sealed = v.test, s, s.Split == splitname.Test
		if v.traits().ByClass && !v.Faces {
			v.compareClasses(s.Split, train.Classes, s.Classes)
		}
		if _, err := v.read(ctx, s, check.Folder(parts, i+1), true, s.Split+" images"); err != nil {
			return err
		}
	}
	return v.addUnlabelled(ctx, unlabelled, folder)
}

// supervised reports whether the labels give a student anything to learn.
func (s *survey) supervised() bool { return len(s.labelled.Classes) > 1 || !s.traits().ByClass }

// read decodes some images, and adds them to those that are reviewed.
func (v *surveyor) read(ctx context.Context, s *dataset.Source, folder string, test bool, unit string) (*dataset.Survey, error) {
	bar := v.Progress("reading", unit)
	defer bar.Close()
	if test {
		return v.all.Add(ctx, s, folder, test, bar.Set)
	}
	return v.all.Add(ctx, s, folder, test, v.executor.ahead.follow(s.Images, bar.Set))
}

// inspect reads the labelled images, and reports what their owner may want to know.
func (v *surveyor) inspect(ctx context.Context, folder string) (err error) {
	if v.inspection, err = v.read(ctx, v.labelled, folder, false, "images"); err != nil {
		return err
	}
	v.side = v.inspection.Side
	if n := v.labelled.Larger(); n > 0 {
		v.explain(fmt.Sprintf("large images (%d) are resized to %d pixels on the shorter side, which makes training much faster", n, v.packedSide()))
	}
	v.reportDuplicates(v.inspection.Twins)
	v.reportNearDuplicates(v.inspection)
	v.warnFewClips(v.labelled)
	return nil
}

// prepareHoldOut frees the images that the job's networks have learned last, and finds the series that must stay together.
func (v *surveyor) prepareHoldOut(ctx context.Context) (err error) {
	if v.start, err = v.beforeRefit(ctx, "starting", "--start-from", v.Start, startFolder, v.start); err != nil {
		return err
	}
	if !v.replaces { // a student that takes its teacher's place needs just that teacher
		if v.given.model, err = v.beforeRefit(ctx, "learning", "--teacher", v.Teacher, "teacher", v.given.model); err != nil {
			return err
		}
	}
	v.autoSplit = true
	return v.comparePixels(ctx)
}

// addUnlabelled reads the labelled images of the sites, and the unlabelled ones from anywhere.
func (v *surveyor) addUnlabelled(ctx context.Context, unlabelled []dataset.Image, folder string) (err error) {
	if v.atSites, v.siteSums, err = v.readDistinct(ctx, v.atSites, folder, "labelled images of the sites"); err == nil {
		v.unlabelled, v.checksums, err = v.readDistinct(ctx, unlabelled, folder, "unlabelled images")
	}
	return err
}

// readDistinct reads some images, and returns them with their checksums. It leaves out copies of any other image, and the blank frames of sites.
// Of two copies, the one from a site stays.
func (v *surveyor) readDistinct(ctx context.Context, images []dataset.Image, folder, kind string) (kept []dataset.Image, sums []string, err error) {
	if len(images) == 0 {
		return nil, nil, nil
	}
	known, blank := map[string]bool{}, map[string]bool{}
	for _, img := range v.all.Pictures {
		known[img.Sum] = true
	}
	from := &dataset.Source{Place: v.labelled.Place, Images: images}
	if lineage.Labelled(images[0]) {
		from.Task, from.Classes = v.labelled.Task, v.labelled.Classes
	}
	survey, err := v.read(ctx, from, folder, false, kind)
	if err != nil {
		return nil, nil, err
	}
	for _, img := range v.all.Pictures {
		blank[img.Sum] = site.Of(img.Name) != "" && !img.Labelled() && img.Pixels.Blank()
	}
	v.side = survey.Side
	copies, blanks, atSite := 0, 0, map[string]bool{}
	for i, image := range images {
		if site.Of(image.Name) != "" {
			atSite[survey.Sum(i)] = true
		}
	}
	for i, image := range images {
		switch sum := survey.Sum(i); {
		case blank[sum]:
			blanks++
		case (known[sum] || atSite[sum] && site.Of(image.Name) == "") && sum != "":
			copies++
		default:
			known[sum], kept, sums = true, append(kept, image), append(sums, sum)
		}
	}
	if copies > 0 {
		v.notice(fmt.Sprintf("left out of the %s: %s of other images", kind, plural.Count(copies, "duplicate")))
	}
	if blanks > 0 {
		v.notice(fmt.Sprintf("left out of the sites' images: %s", plural.Count(blanks, "blank frame")))
	}
	return kept, sums, nil
}
