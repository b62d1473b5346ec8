package plan

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"pupil/internal/base/plural"
	"pupil/internal/data/dataset"
	"pupil/internal/job"
	"pupil/internal/learn/featurefile"
	"pupil/internal/learn/unsure"
	"pupil/storage/npy"
)

// keptFile is the job's own copy of the features that a cascade has kept, which names them by the packed images' checksums. They cannot go into a cache,
// because they differ a little from what the job's teacher would compute: in precision, and for images that are packed smaller.
const keptFile = "kept/features.npy"

// gatherKept writes the keptFile, from the folders of the user's images and from the job that an update continues. Without features, it writes none.
func (s *selector) gatherKept(ctx context.Context, d draft) (kept job.Kept, err error) {
	folders := slices.DeleteFunc([]string{unsure.Find(s.Unlabelled), unsure.Find(s.Pictures)}, func(folder string) bool { return folder == "" })
	inherits := d.teacher.inherited && d.survey.update.teacher().Kept != job.Kept{}
	if len(folders) == 0 && !inherits || d.survey.sample || d.survey.faces || npy.Named(d.teacher.model.Location) {
		return kept, nil
	}
	sums, err := d.split.train.data.Sums(ctx)
	if err != nil {
		return kept, err
	}
	rows := map[string][]float32{}
	if len(folders) > 0 {
		if rows, err = s.readKept(ctx, d, folders, sums); err != nil {
			return kept, err
		}
	}
	if inherits {
		if err := inheritKept(ctx, d.survey.update.teacher().Kept, sums, rows); err != nil {
			s.explain(fmt.Sprintf("the features that the old job has kept are computed again: %v", err))
		}
	}
	if len(rows) == 0 {
		return kept, ctx.Err()
	}
	return s.work.writeKept(ctx, rows, d.teacher.model.Features)
}

// readKept returns the features that some folders have from the draft's teacher, by the checksums of the packed images.
func (s *selector) readKept(ctx context.Context, d draft, folders []string, sums []string) (map[string][]float32, error) {
	o, err := s.options(d)
	if err != nil {
		return nil, err
	}
	teacher, err := o.Identify(ctx)
	if err != nil {
		return nil, err
	}
	originals, err := d.split.train.data.Originals(ctx)
	if err != nil {
		return nil, err
	}
	files := map[string]string{} // the checksums of the images that were packed smaller, as they were before
	for original, packed := range originals {
		files[packed] = max(files[packed], original)
	}
	rows := map[string][]float32{}
	for _, folder := range folders {
		before := len(rows)
		for _, sum := range sums {
			if row := unsure.Features(folder, teacher, cmp.Or(files[sum], sum), d.teacher.model.Features); row != nil {
				rows[sum] = row
			}
		}
		if n := len(rows) - before; n > 0 {
			s.notice(fmt.Sprintf("%s has the teacher's features of %s, which are not computed again", folder, plural.Count(n, "image")))
		} else if before == 0 {
			s.notice(fmt.Sprintf("note: the features in %s are of other images or from another teacher, so the job computes its own", folder))
		}
	}
	return rows, nil
}

// inheritKept adds an old job's features of the images with some checksums to the rows.
func inheritKept(ctx context.Context, old job.Kept, sums []string, rows map[string][]float32) error {
	file, err := featurefile.OpenPinned(ctx, old.Features, old.SHA256)
	if err != nil {
		return err
	}
	for _, sum := range sums {
		if key := dataset.Key(sum); file.Has(key) {
			row, err := file.Features(key)
			if err != nil {
				return err
			}
			rows[sum] = row
		}
	}
	return nil
}

func (w workspace) writeKept(ctx context.Context, rows map[string][]float32, width int) (job.Kept, error) {
	file, sums := w.create(keptFile), slices.Sorted(maps.Keys(rows))
	values := make([]float32, 0, len(sums)*width)
	for _, sum := range sums {
		values = append(values, rows[sum]...)
	}
	if _, err := featurefile.Write(file, sums, width, values); err != nil {
		return job.Kept{}, err
	}
	written, err := featurefile.Open(ctx, file)
	if err != nil {
		return job.Kept{}, err
	}
	return job.Kept{Features: keptFile, SHA256: written.Digest}, nil
}
