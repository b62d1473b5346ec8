package plan

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"pupil/augment"
	"pupil/augment/sheet"
	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/disk"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/base/usage"
	"pupil/internal/data/appearance"
	"pupil/internal/data/matters"
	"pupil/internal/task/overlay"
	"pupil/internal/teach/dryrun"
	"pupil/internal/zoo/stock"
)

// labelsFile is in the job's folder, and shows some images with their masks or boxes.
const labelsFile = "labels.png"

// views says how the packed images become the networks' inputs.
type views struct {
	recipe.Pictures        // without the numbers of images, which are the split's
	sheet           string // the path of the labelsFile; "": there is none
}

func (v views) tones() augment.Tones {
	return augment.Tones{Background: v.Background, Levels: v.Levels}
}

// chooseViews looks at the images to train on, and reports what their preparation changes or drops.
func (p planner) chooseViews(ctx context.Context, d draft) (v views, err error) {
	p.warnUnread(d.survey)
	sample, err := appearance.Of(ctx, d.split.train.data)
	if err != nil {
		return v, err
	}
	found, err := sample.Survey(ctx)
	if err != nil {
		return v, fmt.Errorf("analyse the images: %w", err)
	}
	if d.views.Side = d.survey.side; d.survey.update != nil {
		d.views.Background, d.views.Levels = d.survey.update.parent.Config.Background, d.survey.update.parent.Config.Levels
	} else {
		p.chooseTones(&d, found)
	}
	found.Tones = d.views.tones()
	if d.views.Matters, err = p.findMatters(ctx, d, sample, found); err != nil {
		return v, fmt.Errorf("analyse the images: %w", err)
	}
	if d.survey.update != nil {
		v = p.keepViews(d, found)
	} else {
		v, err = p.newViews(ctx, d, sample, found)
	}
	if err != nil || !d.traits().Located || d.split.targets == 0 {
		return v, err
	}
	const shown = 12
	v.sheet = filepath.Join(p.Folder, labelsFile)
	return v, disk.Write(p.work.path(labelsFile), 0o644, func(w io.Writer) error { return overlay.WriteSheet(ctx, w, d.split.train.data, shown) })
}

// newViews chooses the views of a first student. It refuses images that all give the same view.
func (p planner) newViews(ctx context.Context, d draft, sample appearance.Sample, found appearance.Findings) (v views, err error) {
	v = d.views
	if p.For != "" && !d.traits().Detected {
		return v, usage.Errorf("--for %s trains a detector, but the task is not boxes; give annotated images or --task boxes, or leave it out", p.For)
	}
	dense := d.traits().Dense
	if dense { // whose student sees images in their own proportions
		v.Frame.Aspect = found.Aspect
		if v.Frame, err = p.frameBoxes(ctx, d, v); err != nil {
			return v, err
		}
	} else {
		p.fitShape(&v, found, d)
	}
	if err := p.refuseIdentical(ctx, sample, v, v.Whole || !d.traits().Croppable); err != nil {
		return v, err
	}
	if d.views = v; !d.requirements().AffordsTurns() {
		return v, nil
	}
	judge := d.student.start
	if d.student.yolox() { // which has no features of a whole image
		if judge, err = p.models.fetch(ctx, "a network to analyse the images", stock.LargeStudent); ctx.Err() != nil {
			return v, ctx.Err()
		} else if err != nil {
			p.fallBack("the images are taken to be upright, since no network can analyse them: %v", err)
		}
	}
	if dense && judge != nil && judge.Patch == 0 {
		if v.Frame.Topless, err = dryrun.Topless(ctx, p.work.place(judge), d.split.train.data); err != nil {
			return v, fmt.Errorf("analyse the images: %w", err)
		}
	}
	if v.Frame.Topless && !v.Matters.Any(matters.Orientation) {
		p.explain("the images look the same upside down, so training rotates them by right angles (views.turn)")
	}
	return v, nil
}

// keepViews gives an update the old student's views. Its new images and classes may show that more matters than before.
func (p planner) keepViews(d draft, found appearance.Findings) views {
	v, s, old := d.views, d.survey, d.survey.update.parent
	if v.Whole = p.Matters.Any(matters.Edges); !v.Whole && v.Matters.Any(matters.Edges) && old.Config.Crop != string(augment.CutSquash) {
		p.noticeCropping(found, d)
	}
	if needed, has := min(s.objects.in(s.task, old.Config.Aspect).detail(s.task), s.side), old.Config.Resize; old.Config.Decoder > 0 && 4*needed > 5*has {
		p.warn("the new annotations have objects that call for %d pixels, but the student sees %d; if it misses them, use --set student.resize=%d", needed, has, (needed+31)/32*32)
	}
	return v
}

// warnUnread warns of pages and channels that no network will see.
func (p planner) warnUnread(found *survey) {
	var pages, channels []string
	for _, s := range found.sources {
		for _, image := range s.Images {
			morePages, moreChannels := image.Unread()
			if morePages > 0 {
				pages = append(pages, image.Origin)
			}
			if moreChannels > 0 {
				channels = append(channels, image.Origin)
			}
		}
	}
	warn := func(files []string, what, advice string) {
		if n := len(files); n > 0 {
			p.warn("%s %s %s, such as %s; %s", plural.Count(n, "image"), plural.Word(n, "has", "have"), what, plain.Text(files[0]), advice)
		}
	}
	warn(pages, "several pages, of which only the first is read", "if the others matter, save a projection of them, or three of them as RGB")
	warn(channels, "channels other than grey or RGB, which are dropped", "if they matter, save the three most informative ones as RGB")
}

// fitShape decides whether the networks see whole images or their central squares, and gives strips enough pixels.
func (p planner) fitShape(v *views, found appearance.Findings, d draft) {
	v.Whole = !p.Faces // which are aligned squares
	old := d.student.start
	if d.survey.replaces {
		old = d.teacher.model
	}
	if d.survey.replaces || old != nil && old.Student && d.traits().Croppable && !p.Faces {
		v.Whole = old.Whole || p.Matters.Any(matters.Edges)
	}
	if whole := d.asked.Overrides.Whole; whole != nil {
		v.Whole = *whole
	} else if !v.Whole {
		p.noticeCropping(found, d)
	}
	if v.Long = v.Whole && d.survey.all.Long(); v.Long && !d.survey.replaces {
		v.Side = max(v.Side, found.Length/4)
	}
}

// noticeCropping says that a student keeps the central crop of an older network, if that loses anything.
func (p planner) noticeCropping(found appearance.Findings, d draft) {
	if found.Oblong && d.traits().Croppable {
		p.notice("like the network that it continues, the student sees only the central square of each image; to show it the rest, use --matters edges")
	}
}

// chooseTones decides how the values of a first student's images are read.
func (p planner) chooseTones(d *draft, found appearance.Findings) {
	v := &d.views
	if d.survey.replaces {
		found = appearance.Findings{}
	}
	v.Background, v.Levels = cmp.Or(d.asked.Overrides.Background, found.Tones.Background), cmp.Or(d.asked.Overrides.Levels, found.Tones.Levels)
	if found.Tones != (augment.Tones{}) || found.Faint != (augment.Span{}) {
		v.Mean, v.Std = found.Mean, found.Std
	}
	if found.Tones.Background != "" && d.asked.Overrides.Background == "" {
		p.explain(fmt.Sprintf("the alpha channel is read as transparency, on a %s background, which gives the best contrast (views.background)", v.Background))
	}
	if v.Levels != d.asked.Overrides.Levels {
		p.explain(fmt.Sprintf("images with more than 8 bits have values from about %g to %g, which are stretched to full contrast (views.levels)", v.Levels[0], v.Levels[1]))
	}
	if s := found.Faint; s != (augment.Span{}) {
		v.Faint = [2]float64{s.Low / s.White, s.High / s.White}
		p.explain(fmt.Sprintf("the images use only the values %g to %g of 255, so the normalisation raises their contrast", s.Low, s.High))
	}
}

// refuseIdentical returns an error if the images all give the same view, and draws some next to the job's folder.
func (p planner) refuseIdentical(ctx context.Context, sample appearance.Sample, v views, whole bool) error {
	const size = 224 // pixels of the largest student
	view, err := augment.New(augment.Config{Size: size, Channels: 3, Tones: v.tones(), Crop: augment.Crop{Squash: whole}})
	if err != nil {
		return err
	}
	if alike, err := sample.Alike(ctx, view); !alike || err != nil {
		return err
	}
	cells, err := sample.Cells(ctx, view, 3*sheet.GridColumns)
	if err != nil {
		return err
	}
	file := filepath.Clean(p.Folder) + "-alike.png"
	if err := disk.Write(file, 0o644, func(w io.Writer) error { return sheet.WriteGrid(w, cells) }); err != nil {
		return err
	}
	return usage.Mark(fmt.Errorf("all images look the same to the network, so there is nothing to learn; %s shows some. If they look different in your viewer, "+
		"they differ at the edges, or in pages or channels that Pupil does not read: save that part as grey or RGB images", file))
}

// Frigate is the value of Config.For for that program.
const Frigate = "frigate"

// frameBoxes adds to the views' frame how other programs will show images to a detector. For that it reads a sample's sizes from before the packing.
func (p planner) frameBoxes(ctx context.Context, d draft, v views) (recipe.Frame, error) {
	const sample = 64
	f := v.Frame
	if !d.traits().Detected {
		return f, nil
	}
	if p.For == Frigate && v.Matters.Any(matters.Size) {
		return f, usage.Errorf("--for %s trains on objects of all sizes, but their size matters here; leave out one of --for and --matters size", Frigate)
	}
	f.CloseUps = p.For == Frigate || d.student.start != nil && d.student.start.CloseUps
	var lengths []int
	var sum float64
	for _, image := range subset.Spread(d.survey.all.Images, sample) {
		if width, height, err := image.FileSize(ctx); err == nil { // packing has reported what cannot be read
			lengths, sum = append(lengths, max(width, height)), sum+float64(max(width, height))/float64(min(width, height))
		}
	}
	if slices.Sort(lengths); len(lengths) > 0 {
		f.Length, f.Longer = sum/float64(len(lengths)), lengths[len(lengths)*3/4]
	}
	return f, ctx.Err()
}
