package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"math"

	"pupil/internal/data/images"
	"pupil/internal/job/wire"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/standin"
	"pupil/internal/model"
)

// compareWithTeacher measures how well a student can take its teacher's place, and leaves the final student what the teacher's galleries need.
func (e *evaluation) compareWithTeacher(ctx context.Context, final, measured *model.Model) (*wire.Fidelity, error) {
	teacher, err := e.openTeacher()
	if err != nil {
		return nil, err
	}
	var both [2]model.Features
	for i, m := range []*model.Model{teacher, measured} {
		e.network = []string{"the teacher", "the student"}[i]
		set := images.FromDataset(cmp.Or(e.test, e.job.Data), mostSearched/2)
		if both[i], err = e.collect(ctx, m, set, func(done int) { e.report("agreement on %d of %d images", done, set.Count) }); err != nil {
			return nil, fmt.Errorf("evaluate %s: %w", e.network, err)
		}
	}
	want, got := both[0], both[1]
	if len(want.Labels) == 0 || len(got.Values) != len(want.Values) {
		return nil, nil
	}
	f := fidelity(want, got)
	f.HeldOut, f.MultiplyAdds = e.test != nil, float64(measured.MultiplyAdds())/float64(max(1, teacher.MultiplyAdds()))
	if e.Run == nil {
		return f, nil
	}
	r := standin.Fit(model.Unit(want.Values, want.Width), model.Unit(got.Values, got.Width), want.Width)
	r.Student, r.Teacher = final.Digest, cmp.Or(e.job.TeacherSource.Revised, teacher.Digest)
	return f, final.WriteStored(ctx, standin.File, r)
}

// fidelity compares two networks' outputs for the same images.
func fidelity(teacher, student model.Features) *wire.Fidelity {
	const tiny = 1e-30 // stands in for the length of features that are all 0
	var cosines, difference, length, same float64
	for i := range teacher.Labels {
		t, s := teacher.Row(i), student.Row(i)
		tt, ts, ss := vector.Dot(t, t), vector.Dot(t, s), vector.Dot(s, s)
		cosines += ts / max(math.Sqrt(tt*ss), tiny)
		difference, length = difference+max(0, tt-2*ts+ss), length+tt
		if student.Outputs > 1 && student.Outputs == teacher.Outputs && teacher.Top(i) == student.Top(i) {
			same++
		}
	}
	n := len(teacher.Labels)
	f := &wire.Fidelity{Images: n, Cosine: cosines / float64(n), Error: math.Sqrt(difference / max(length, tiny))}
	if student.Outputs > 1 {
		f.SameClass = new(same / float64(n))
	}
	return f
}
