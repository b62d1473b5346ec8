package viewset

import "pupil/augment"

// Teacher writes a view that is not Plain as a teacher's pipeline shows it. partner is nil if the view has none, or if that image is broken.
func (s *Set) Teacher(dst []float32, p *augment.Pipeline, v View, img, partner *augment.Image) {
	s.render(dst, v, img, partner, p.Apply)
}

// Student writes the student's view, whose own augmentation is drawn from a key. Both images of a blend get the same one.
func (s *Set) Student(dst []float32, key augment.Key, v View, img, partner *augment.Image) {
	if key.View = augment.StudentView; v.Plain() {
		s.views.Student().Apply(dst, img, key)
		return
	}
	s.render(dst, v, img, partner, func(dst []float32, img *augment.Image, teacher augment.Key) {
		s.views.ApplyAfter(dst, img, teacher, key)
	})
}

// Locate returns where a point of the image appears in the teacher's and in the student's version of a view that is not Plain.
func (s *Set) Locate(key augment.Key, v View, img *augment.Image, x, y float64) (inTeacher, inStudent [2]float64) {
	return s.views.LocateAfter(img, s.teacherKey(v), key, x, y)
}

func (s *Set) teacherKey(v View) augment.Key {
	return augment.Key{Epoch: uint64(v.Number), Sample: s.sums[v.Image], View: augment.TeacherView}
}

func (s *Set) render(dst []float32, v View, img, partner *augment.Image, apply func([]float32, *augment.Image, augment.Key)) {
	key := s.teacherKey(v)
	apply(dst, img, key)
	if partner == nil {
		return
	}
	other, share := make([]float32, len(dst)), float32(v.Share)
	key.Seed++
	apply(other, partner, key)
	for i, x := range dst {
		dst[i] = x + float32(share*(other[i]-x))
	}
}
