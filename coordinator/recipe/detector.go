package recipe

import "pupil/internal/task/detector"

// This file holds the keys of a teacher that finds objects by their names.

func sceneTeacherSize(w brief) (size int, why string) {
	if w.Detects {
		return w.Pictures.Frame.TeacherSize, "input size in pixels; less than its own, which is faster and enough for large objects"
	}
	return w.Pictures.Frame.TeacherSize, "input size in pixels; more give it more patches, and take longer"
}

func (r *Recipe) writeDetector() {
	w, f := r.request, &r.file
	f.set("teacher.head.detect", true, "the teacher finds the objects that the prompt names")
	if w.Teacher.Finds {
		f.set("teacher.head.trained", true, "among its own classes")
	}
	if w.Teacher.Finds && !w.Teacher.Student && !w.olderKeys() {
		f.set("teacher.head.native", true, "with its makers' letterbox and suppression of overlaps")
	}
	if w.Pictures.Frame.TeacherSize > 0 {
		f.set("teacher.head.rescale", true, "correct its boxes for the smaller input")
	}
	if w.Second != nil {
		f.set("teacher.head.crops", detector.UsualCrops, "the most boxes in an image that the second teacher names")
	}
	if tiles := w.Pictures.Frame.Tiles; tiles > 1 {
		f.set("teacher.head.tiles", tiles, "it also sees each image in so many tiles along each side, since the objects are small")
	}
	if w.Unlabelled > 0 {
		f.set("teacher.head.unlabelled", w.Unlabelled, "unlabelled images that it has time to process; the student learns only these")
	}
}
