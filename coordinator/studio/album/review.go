package album

import (
	"context"
	"time"

	"pupil/internal/base/sleep"
	"pupil/internal/base/system"
	"pupil/internal/learn/review"
)

const (
	quiet      = 300 * time.Millisecond // after a sorting, before a review takes the cores
	nextAtOnce = 24                     // images that are offered for labelling
)

// reviewed is the result of one review. It is immutable.
type reviewed struct {
	edits, extractions int // of the album, when it began
	findings           []finding
	begun              bool // the images to label next are the rest of an earlier list
	twins              [][2]string
	inSeries           bool
}

// finding is a [review.Finding] by paths. It holds for the files that are still there.
type finding struct {
	kind      review.Kind
	files     []File
	suggested string
	reason    string
}

func (a *Album) reviewLoop(life context.Context) {
	for a.toReview.wait(life) && sleep.For(life, quiet) == nil {
		ctx, cancel := context.WithCancel(life)
		began := time.Now()
		r, err := a.review(ctx, cancel)
		cancel()
		if err != nil {
			if ctx.Err() != err {
				a.config.Logger.Error("review the images", "err", err)
			}
			continue
		}
		a.mu.Lock()
		a.reviewed = r
		a.publish()
		a.mu.Unlock()
		rest, done := context.WithTimeout(life, 20*time.Since(began)) // while a network looks, it needs the cores more
		a.await(rest, func() bool { return a.edits != r.edits || !a.progress(a.teacher, true).busy() })
		done()
	}
}

// review goes by features if the teacher has computed any, and else by pixels. An edit calls outdate.
func (a *Album) review(ctx context.Context, outdate context.CancelFunc) (*reviewed, error) {
	a.mu.Lock()
	a.outdate = outdate
	r, classes := &reviewed{edits: a.edits, extractions: a.extractions}, a.listing.Classes
	set, files := a.reviewSet()
	r.findings = a.view().stillNext()
	r.begun = len(r.findings) > 0
	a.mu.Unlock()
	if len(files) == 0 {
		return r, nil
	}
	o := review.Options{Threads: system.Threads()}
	if len(r.findings) == 0 && set.Rows != nil {
		o.Next = nextAtOnce
	}
	report, err := review.Run(ctx, set, o)
	if err != nil {
		return nil, err
	}
	rankCopies(report.Of(review.Duplicate), set, files)
	for _, f := range report.Findings {
		found := finding{kind: f.Kind, reason: f.Reason}
		if f.Suggested >= 0 {
			found.suggested = classes[f.Suggested]
		}
		for _, i := range f.Images {
			found.files = append(found.files, files[i])
		}
		r.findings = append(r.findings, found)
	}
	for _, t := range report.Twins {
		r.twins = append(r.twins, [2]string{classes[t.Classes[0]], classes[t.Classes[1]]})
	}
	r.inSeries = report.InSeries && report.Accuracy != nil
	return r, nil
}

// reviewSet needs a.mu.
func (a *Album) reviewSet() (set review.Set, files []File) {
	semantic, pool := len(a.teacher.features) > 0, a.pool()
	for _, f := range pool.Files {
		p := a.images[f.stamp]
		if p == nil || p.fault != "" || semantic && a.teacher.features[p.sum] == nil {
			continue
		}
		if row := a.teacher.features[p.sum]; semantic {
			set.Rows = append(set.Rows, row)
		}
		files = append(files, f)
		set.Images = append(set.Images, review.Picture{Name: f.Name, Label: f.label, Sum: p.Sum(), Taken: p.taken, Pixels: p.pixels})
	}
	set.Classes, set.Omitted = len(a.listing.Classes), len(pool.Files)-len(files)
	return set, files
}

// stillNext returns the images that were offered for labelling, if the user has begun with them and has some way to go. A list that changed with each
// label could not be worked through.
func (v view) stillNext() (left []finding) {
	offered, here := 0, v.present()
	for _, f := range v.reviewed.findings {
		if f.kind == review.Next {
			offered++
			if here[f.files[0]] {
				left = append(left, f)
			}
		}
	}
	if len(left) <= nextAtOnce/6 || len(left) == offered && !v.reviewed.begun {
		return nil
	}
	return left
}
