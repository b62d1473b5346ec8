package newjob

import (
	"context"
	"fmt"
	"io"
	"path/filepath"

	"pupil/augment"
	"pupil/augment/sheet"
	"pupil/coordinator/recipe"
	"pupil/internal/base/disk"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/internal/data/appearance"
	"pupil/storage/dataset"
)

// prepare decides how the packed images become views, and reports what that changes or drops. It refuses images that all give the same view.
func (m *maker) prepare(ctx context.Context, p *recipe.Pictures) error {
	d, err := m.packed(ctx, dataset.SplitTrain)
	if err != nil {
		return err
	}
	sample, found, err := analyse(ctx, d)
	if err != nil {
		return err
	}
	m.warnUnread()
	m.fitShape(p, found)
	m.chooseTones(p, found)
	m.chooseMirroring(p, found, d.Manifest().Classes)
	return m.refuseIdentical(ctx, sample, found, p.Long || !m.traits().Croppable)
}

func analyse(ctx context.Context, d *dataset.Dataset) (sample appearance.Sample, found appearance.Findings, err error) {
	if sample, err = appearance.Of(ctx, d); err != nil {
		return sample, found, err
	}
	if found, err = sample.Survey(ctx); err != nil {
		err = fmt.Errorf("analyse the images: %w", err)
	}
	return sample, found, err
}

// warnUnread warns of pages and channels that no network will see.
func (m *maker) warnUnread() {
	var pages, channels []string
	for _, s := range m.inputs.sources {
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
			m.warn("%s %s %s, such as %s; %s", plural.Count(n, "image"), plural.Word(n, "has", "have"), what, plain.Text(files[0]), advice)
		}
	}
	warn(pages, "several pages, of which only the first is read", "if the others matter, save a projection of them, or three of them as RGB")
	warn(channels, "channels other than grey or RGB, which are dropped", "if they matter, save the three most informative ones as RGB")
}

// fitShape reports what becomes of the ends of long images, and gives strips enough pixels.
func (m *maker) fitShape(p *recipe.Pictures, found appearance.Findings) {
	if m.traits().Dense { // which keep their proportions
		m.frame.Aspect = found.Aspect
	} else if p.Long {
		p.Side = max(p.Side, found.Length/4)
		m.explain("some images are far from square, so all are resized to squares instead of cropped (views.whole)")
	} else if n := m.inputs.all.Strips(); n > 0 && m.traits().Croppable {
		m.Notice(fmt.Sprintf("%s %s at least twice as long as wide, so the ends are cropped; set views.whole: true in the job to keep them",
			plural.Count(n, "image"), plural.Word(n, "is", "are")))
	}
}

func (m *maker) chooseTones(p *recipe.Pictures, found appearance.Findings) {
	p.Background, p.Levels = found.Tones.Background, found.Tones.Levels
	if found.Tones != (augment.Tones{}) || found.Faint != (augment.Span{}) {
		p.Mean, p.Std = found.Mean, found.Std
	}
	if p.Background != "" {
		m.explain(fmt.Sprintf("the alpha channel is read as transparency, on a %s background, which gives the best contrast (views.background)", p.Background))
	}
	if p.Levels != [2]float64{} {
		m.explain(fmt.Sprintf("images with more than 8 bits have values from about %g to %g, which are stretched to full contrast (views.levels)", p.Levels[0], p.Levels[1]))
	}
	if s := found.Faint; s != (augment.Span{}) {
		p.Faint = [2]float64{s.Low / s.White, s.High / s.White}
		m.explain(fmt.Sprintf("the images use only the values %g to %g of 255, so the normalisation raises their contrast", s.Low, s.High))
	}
}

func (m *maker) chooseMirroring(p *recipe.Pictures, found appearance.Findings, classes []string) {
	if m.traits().Noun == "" { // there are no classes to name
		if p.Sided = found.Mirrored != nil; p.Sided {
			m.explain("flipped images look like those of other values, so flip augmentation is off")
		}
	} else if pair := found.Mirrored; pair != nil {
		p.Sided = true
		m.explain(fmt.Sprintf("flipped images of %s look like images of %s, so flip augmentation is off", plain.Text(classes[pair[0]]), plain.Text(classes[pair[1]])))
	} else if p.Sided = appearance.Sided(classes); p.Sided {
		m.explain("the class names suggest that left and right matter, so flip augmentation is off")
	}
}

// refuseIdentical returns an error if the images all give the same view, and draws some next to the job's folder.
func (m *maker) refuseIdentical(ctx context.Context, sample appearance.Sample, found appearance.Findings, whole bool) error {
	const size = 224 // pixels of the largest student
	view, err := augment.New(augment.Config{Size: size, Channels: 3, Tones: found.Tones, Crop: augment.Crop{Squash: whole}})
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
	file := filepath.Clean(m.Folder) + "-alike.png"
	if err := disk.Write(file, 0o644, func(w io.Writer) error { return sheet.WriteGrid(w, cells) }); err != nil {
		return err
	}
	return usage.Mark(fmt.Errorf("all images look the same to the network, so there is nothing to learn; %s shows some. If they look different in your viewer, "+
		"they differ at the edges, or in pages or channels that Pupil does not read: save that part as grey or RGB images", file))
}
