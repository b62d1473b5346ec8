package recipe_test

import (
	"testing"

	"pupil/coordinator/plan/intent"
	"pupil/coordinator/plan/recipe"
	"pupil/internal/data/matters"
	"pupil/internal/job"
)

// climb is the recipe for 1,200 labelled images, with the speeds of two slow cores and SigLIP.
func climb(t *testing.T, minutes float64, change func(*recipe.Requirements)) *recipe.Recipe {
	t.Helper()
	w := examples["labelled"]
	w.Name, w.Train, w.Minutes, w.Distils, w.TeacherSeconds = "t", "train", minutes, true, 0.18
	w.Teacher = &recipe.Model{Location: "teacher", Architecture: "siglip", Size: 224, Channels: 3, Patch: 16, Features: 768}
	change(&w)
	r, err := recipe.Choose(w)
	if err != nil {
		t.Fatal(err)
	}
	r.Descend(0.8, 0)
	return r
}

// climbed is the job of that recipe.
func climbed(t *testing.T, minutes float64, change func(*recipe.Requirements)) (*job.Spec, recipe.Summary) {
	t.Helper()
	r := climb(t, minutes, change)
	s := jobOf(t, r)
	if warnings := s.Warnings(); warnings != nil {
		t.Errorf("%g minutes: %q", minutes, warnings)
	}
	return s, r.Summary()
}

func TestMoreMinutesClimbTheLadder(t *testing.T) {
	for minutes, want := range map[float64]struct{ views, size int }{0.5: {0, 128}, 3: {0, 224}, 30: {4, 288}, 120: {10, 320}, 200: {16, 320}, 3000: {250, 320}} {
		s, summary := climbed(t, minutes, func(*recipe.Requirements) {})
		if s.Views.Repeat != want.views || s.Student.Size != want.size || summary.Minutes > minutes || summary.Minutes < 0.75*minutes {
			t.Errorf("%g minutes: %+v", minutes, summary)
		}
	}
}

func TestOverridesPinTheStoredViews(t *testing.T) {
	for want, set := range map[int][]string{0: {"views.stored=false"}, 3: {"views.stored=true", "views.repeat=3"}} {
		overrides, err := intent.Read(set)
		if err != nil {
			t.Fatal(err)
		}
		for _, minutes := range []float64{10, 200} {
			s, summary := climbed(t, minutes, func(w *recipe.Requirements) { w.Overrides = overrides })
			if s.Views.Repeat != want || s.Views.Stored != (want > 0) || summary.Views != want || summary.Minutes > minutes {
				t.Errorf("%g minutes with %q: %+v", minutes, set, summary)
			}
		}
	}
}

// Beyond the top of the ladder, minutes go unused. The job must then say so, and must not shrink.
func TestSpareMinutesAreReported(t *testing.T) {
	var before recipe.Summary
	for minutes := 1.0; minutes < 100_000; minutes *= 1.5 {
		r := climb(t, minutes, func(*recipe.Requirements) {})
		s := r.Summary()
		if unused := s.Minutes < 0.6*minutes; s.Minutes > minutes || s.Minutes < before.Minutes || unused && !r.Saturated() || r.Saturated() && s.Minutes > 0.8*minutes {
			t.Errorf("%.0f minutes: %+v after %+v; saturated: %t", minutes, s, before, r.Saturated())
		}
		before = s
	}
}

// A night on many cores buys a longer job than an afternoon. Only beyond the measured rungs may the held-out images end a job that has views.
func TestANightBuysMore(t *testing.T) {
	desktop := func(w *recipe.Requirements) { w.Threads, w.Measuring, w.TeacherSeconds, w.Test = 16, 2, 0.025, "test" }
	before, _ := climbed(t, 15, desktop)
	if before.Views.Repeat > 16 || before.Cooldown.Patience > 0 {
		t.Errorf("15 minutes: %d views, %+v", before.Views.Repeat, before.Cooldown)
	}
	for _, minutes := range []float64{150, 1500} {
		s, summary := climbed(t, minutes, desktop)
		earliest := float64(2*s.Cooldown.Patience*s.Cooldown.Every*s.Batch) / 1200 // epoch in which it can stall
		if s.Views.Repeat < 4*before.Views.Repeat || summary.Minutes < 0.8*minutes || earliest < before.Epochs || earliest > s.Epochs/2 {
			t.Errorf("%g minutes: %+v, %+v", minutes, summary, s.Cooldown)
		}
		before = s
	}
}

func TestWhichJobsLearnPatches(t *testing.T) {
	for name, c := range map[string]struct {
		minutes                 float64
		change                  func(*recipe.Requirements)
		keeps, learns, contrast bool
	}{
		"one view":               {10, func(*recipe.Requirements) {}, true, true, false},
		"several":                {120, func(*recipe.Requirements) {}, true, true, false},
		"too many for the disk":  {3000, func(*recipe.Requirements) {}, true, false, false},
		"a trial":                {10, func(w *recipe.Requirements) { w.Labelled, w.Distils = 120, false }, true, false, false},
		"few labels":             {10, func(w *recipe.Requirements) { w.Pictures.Train *= 2 }, true, true, false},
		"too many for the cache": {10, func(w *recipe.Requirements) { w.Pictures.Train *= 20 }, false, false, false},
		"a small cache":          {10, func(w *recipe.Requirements) { w.FeatureCache = 100e6 }, false, false, false},
		"no teacher":             {10, func(w *recipe.Requirements) { w.Teacher, w.Head = nil, false }, false, false, true},
		"DINOv2":                 {10, func(w *recipe.Requirements) { w.Teacher = stockTeacher }, false, false, false},
		"a weak teacher":         {10, func(w *recipe.Requirements) { w.Weak, w.Distils = true, false }, false, false, false},
		"features without maps":  {10, func(w *recipe.Requirements) { w.Unmapped = true }, false, false, false},
	} {
		teacher, _ := climb(t, c.minutes, c.change).Teacher()
		if s, _ := climbed(t, c.minutes, c.change); teacher.Patches > 0 != c.keeps || s.Patches() > 0 != c.learns || s.Contrasts() != c.contrast {
			t.Errorf("%s: maps are kept with %d components and learned with %d; the loss is %+v", name, teacher.Patches, s.Patches(), s.Loss)
		}
	}
}

func TestLimitsOfTheLadder(t *testing.T) {
	for name, c := range map[string]struct {
		change      func(*recipe.Requirements)
		views, size int
	}{
		"a teacher without a lead": {func(w *recipe.Requirements) { w.Distils = false }, 0, 320},
		"a small disk":             {func(w *recipe.Requirements) { w.Cache = 5 * 1200 * 768 * 4 }, 4, 288},
		"a limit on the student":   {func(w *recipe.Requirements) { w.MaxSize = 192 }, 64, 192},
		"integers":                 {func(w *recipe.Requirements) { w.Integer = true }, 0, 224},
	} {
		if s, summary := climbed(t, 600, c.change); s.Views.Repeat != c.views || s.Student.Size != c.size || s.Student.TrainSize > c.size {
			t.Errorf("%s: %+v", name, summary)
		}
	}
}

func TestAWeakTeacherTeachesNoAnswers(t *testing.T) {
	s, _ := climbed(t, 30, func(w *recipe.Requirements) { w.Distils, w.Weak = false, true })
	if len(s.Loss) != 2 || s.Loss[0].Features != job.FeaturesPooled || s.Loss[1].Name != job.TermCrossEntropy {
		t.Errorf("%+v", s.Loss)
	}
}

// Views of 176 pixels have under half the area of those of 256, but their steps take well over half the time.
func TestALowerRungKeepsTheFixedWork(t *testing.T) {
	w := examples["labelled"]
	w.Minutes = 3.5
	r, err := recipe.Choose(w)
	if err != nil {
		t.Fatal(err)
	}
	if step, _ := r.Descend(0.8, 0); r.Summary().Size != 224 || step < 0.45 || step > 0.55 {
		t.Errorf("%.2f seconds for %+v", step, r.Summary())
	}
}

// yoloxJob is that for 500 annotated images on one core, with some changes.
func yoloxJob(t *testing.T, minutes float64, change func(*recipe.Requirements)) *job.Spec {
	t.Helper()
	s, _ := climbed(t, minutes, func(w *recipe.Requirements) {
		*w = recipe.Requirements{
			Name: w.Name, Train: w.Train, Task: "boxes", Minutes: minutes,
			Pictures: recipe.Pictures{Train: 500, Targets: 500, Classes: []int{0}, Side: 512, Channels: 3, Frame: recipe.Frame{Small: 0.1, Large: 0.3}},
			Start:    &recipe.Model{Location: "start", Architecture: "yolox_nano", Width: 1, Size: 416, Channels: 3, Decoder: 32, Deep: true},
		}
		change(w)
	})
	return s
}

func TestLadderOfYOLOX(t *testing.T) {
	for name, c := range map[string]struct {
		minutes            float64
		small              bool
		most, resize, crop int
	}{
		"a short job":  {minutes: 5, resize: 256, crop: 256},
		"a longer one": {minutes: 30, resize: 352, crop: 256},
		"a long one":   {minutes: 240, resize: 352, crop: 352},
		"a night":      {minutes: 3000, resize: 480, crop: 480},
		"--small":      {minutes: 30, small: true, resize: 192, crop: 192},
		"--max-ms":     {minutes: 5, most: 128, resize: 128, crop: 128},
	} {
		s := yoloxJob(t, c.minutes, func(w *recipe.Requirements) { w.Small, w.MaxSize = c.small, c.most })
		if s.Student.Resize != c.resize || s.Student.Size != c.crop {
			t.Errorf("%s: %+v", name, s.Student)
		}
	}
}

func TestYOLOXTurnsOnlyFewImages(t *testing.T) {
	w := recipe.Requirements{Minutes: 1000, Pictures: recipe.Pictures{Train: 360}, Start: &recipe.Model{Architecture: "yolox_nano"}}
	for annotated, want := range map[int]bool{0: false, 5: true, 360: false} {
		if w.Pictures.Targets = annotated; w.AffordsTurns() != want {
			t.Errorf("with %d annotated images, turns are %v", annotated, !want)
		}
	}
}

func TestYOLOXViewsAreMildForManySmallObjects(t *testing.T) {
	for name, c := range map[string]struct {
		minutes float64
		change  func(*recipe.Requirements)
		zoom    float64
	}{
		"many images":   {20, func(*recipe.Requirements) {}, 1.25},
		"few images":    {20, func(w *recipe.Requirements) { w.Pictures.Train, w.Pictures.Targets = 100, 100 }, 1.5},
		"unlabelled":    {20, func(w *recipe.Requirements) { w.Pictures.Targets = 300 }, 1.5},
		"large objects": {20, func(w *recipe.Requirements) { w.Pictures.Frame.Small = 0.25 }, 1.5},
		"close-ups":     {20, func(w *recipe.Requirements) { w.Pictures.Frame.CloseUps = true }, 1.5},
		"a long job":    {240, func(*recipe.Requirements) {}, 1.8},
	} {
		if v := yoloxJob(t, c.minutes, c.change).Views; v.Zoom != c.zoom || v.Mosaic < 0.5 != (c.zoom < 1.5) {
			t.Errorf("%s: a zoom of %v, and %v of mosaics; want a zoom of %v", name, v.Zoom, v.Mosaic, c.zoom)
		}
	}
}

func TestNormsOfYOLOXSeeEightViews(t *testing.T) {
	for _, workers := range []int{1, 2, 8} {
		if s := yoloxJob(t, 20, func(w *recipe.Requirements) { w.Workers, w.Threads = workers, 2 }); s.Batch != 8*s.Lanes || s.Lanes < workers {
			t.Errorf("%d workers get %d views in %d lanes", workers, s.Batch, s.Lanes)
		}
	}
}

// A start that knows the classes keeps its pixels, and is compared on images that are neither the user's test set nor, if there are others, learned.
func TestStartThatKnowsTheClasses(t *testing.T) {
	for want, change := range map[string]func(*recipe.Requirements){
		"train":      func(w *recipe.Requirements) { w.Test, w.Sealed = "test", true },
		"validation": func(w *recipe.Requirements) { w.Test, w.Sealed, w.Validation = "test", true, "val" },
		"test":       func(w *recipe.Requirements) { w.Spare = "spare" },
	} {
		s := yoloxJob(t, 5, func(w *recipe.Requirements) {
			w.Knows, w.Gentle, w.Pictures.Frame.Length = true, true, 4.0/3
			change(w)
		})
		if s.Student.CompareStart != want || s.Student.Resize != 320 || s.Optimizer.LearningRate != 0.0002 {
			t.Errorf("want %q: %+v at a rate of %v", want, s.Student, s.Optimizer.LearningRate)
		}
	}
}

func TestLetterboxFollowsTheImages(t *testing.T) {
	for want, f := range map[float64]recipe.Frame{
		0:    {Length: 4.0 / 3, Longer: 640},
		1.5:  {Length: 1.55, Longer: 640},
		2.75: {Length: 4.0 / 3, Longer: 1920},
		1.75: {Length: 16.0 / 9, Longer: 1920, CloseUps: true},
	} {
		f.Aspect, f.Small, f.Large = 4.0/3, 0.1, 0.3
		if s := yoloxJob(t, 5, func(w *recipe.Requirements) { w.Pictures.Frame = f }); s.Student.Letterbox != want {
			t.Errorf("%+v gets %v, want %v", f, s.Student.Letterbox, want)
		}
	}
}

// TestLongJobsTrainTheQuickStudent: the steps at half the size give more epochs in the same minutes, on the same rung.
func TestLongJobsTrainTheQuickStudent(t *testing.T) {
	untaught := func(w *recipe.Requirements) { w.Teacher, w.Head, w.Distils = nil, false, false }
	halved, with := climbed(t, 20, untaught)
	if halved.Student.HalfEvery != 4 || !halved.Student.ChooseSize || with.Minutes > 20 {
		t.Errorf("%+v, %+v", halved.Student, with)
	}
	overrides, err := intent.Read([]string{"evaluate.quick_student=false"})
	if err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func(*recipe.Requirements){
		"turned off":        func(w *recipe.Requirements) { w.Overrides = overrides },
		"the student alone": func(w *recipe.Requirements) { w.Best.Model = job.BestStudent },
		"a recall":          func(w *recipe.Requirements) { w.MinRecall = "a=0.9" },
		"a limit":           func(w *recipe.Requirements) { w.MaxSize = 320 },
		"small details":     func(w *recipe.Requirements) { w.Pictures.Matters = matters.Edges },
		"a short job":       func(w *recipe.Requirements) { w.Minutes = 3 },
	} {
		s, without := climbed(t, 20, func(w *recipe.Requirements) { untaught(w); change(w) })
		if s.Student.HalfEvery != 0 || s.Student.ChooseSize || name == "turned off" && (without.Size != with.Size || with.Epochs < 1.1*without.Epochs) {
			t.Errorf("%s: %+v, %+v, against %+v", name, s.Student, without, with)
		}
	}
}
