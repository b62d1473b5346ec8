package job

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// Warnings lists settings that are valid but probably unintended, each as "key: problem; fix". Examples are a student's view that is weaker than
// the teacher's, keys that have no effect, a batch too small for its classes, and settings that merge classes. Most jobs have none.
func (s *Spec) Warnings() []string {
	var w []string
	warn := func(format string, args ...any) { w = append(w, fmt.Sprintf(format, args...)) }
	if names := s.weakerView(); len(names) > 0 {
		warn("views.student: is weaker than views.teacher in %s; the student learns more from the harder view",
			strings.Join(names, ", "))
	}
	if s.Lanes > 0 && s.Batch == s.Lanes {
		warn("lanes: each lane has only one image per step, which is too few for batch norm; use fewer lanes or a larger batch")
	}
	for i, t := range s.Loss {
		s.warnTerm(warn, termPath(i), t)
	}
	if s.Teacher != nil && s.Teacher.Patches != s.Patches() {
		warn("teacher.patches: has no effect without a term that has features: map")
	}
	if s.Teacher != nil && !slices.ContainsFunc(s.Loss, func(t Term) bool { return t.NeedsTeacher() || t.Name == TermPseudoLabels }) {
		warn("teacher: no loss term uses the teacher; remove it, or add a term such as kl")
	}
	if s.Looks() && s.Trains() && !s.Views.Stored && (s.Views.Policy != PolicyIndependent || s.Views.Repeat > 0) {
		warn("views: with teacher.head or teacher.once the teacher sees each image once, without augmentation, so views.policy and views.repeat have no effect; " +
			"set views.stored to give it more views")
	}
	s.warnViews(warn)
	s.warnCollapse(warn)
	for _, v := range []struct {
		key string
		n   *Normalize
	}{{"views.teacher.normalize", s.Views.Teacher.Normalize}, {"views.student.normalize", s.Views.Student.Normalize}} {
		if v.n != nil && slices.ContainsFunc(v.n.Mean, func(x float64) bool { return x > 1 }) {
			warn("%s: has mean %v and std %v, which are for pixels from 0 to 255; here pixels are from 0 to 1, so the network sees nearly "+
				"constant images; divide both by 255", v.key, v.n.Mean, v.n.Std)
		}
	}
	root := reflect.ValueOf(s).Elem()
	warnUnused(warn, root, root, "", nil)
	return w
}

func (s *Spec) warnTerm(warn func(string, ...any), path string, t Term) {
	if t.Ramp.From == t.Ramp.To && (t.Ramp.Begin != 0 || t.Ramp.End != 1) {
		warn("%s.ramp: begin and end have no effect, because the factor goes from %v to %v; change from or to", path,
			t.Ramp.From, t.Ramp.To)
	}
	if t.soft() && t.groups() == 1 && t.FeatureOrder != OrderContiguous {
		warn("%s.feature_order: is %s, but has an effect only when feature_groups is above 1", path, t.FeatureOrder)
	}
	if t.Features == FeaturesMap && !s.storesPatches() && !s.LearnsStored() && !s.Views.aligned() {
		warn("%s.features: is map, but the student's view is cropped, shifted, flipped or rotated differently from the teacher's, so their "+
			"cells show different things; use views.policy: same, or nested with only colour changes and occlusion", path)
	}
	if t.Name == TermPriorMutualInformation {
		s.warnMutual(warn, path, t)
	}
}

// warnViews warns of augmentations that were turned off only in part.
func (s *Spec) warnViews(warn func(string, ...any)) {
	v, crops := s.Views, func(v View) bool { return v.Crop.Scale[0] < 1 }
	inherits := s.Teacher != nil && v.Policy != PolicyIndependent && (v.Stored || !s.Looks())
	own := crops(v.Student) || v.Student.Flip > 0 || v.Student.Brightness > 0 // else the student is meant to see just the teacher's views
	if inherits && v.Stored && v.Policy == PolicyNested && own {
		if v.Student.Flip == 0 && v.Teacher.Flip > 0 {
			warn("views.teacher.flip: is %v, so the student still sees flipped images, although views.student.flip is 0; if left and right matter, set both to 0",
				v.Teacher.Flip)
		}
		if !crops(v.Student) && crops(v.Teacher) {
			warn("views.teacher.crop: has the scale %v, so the student still sees crops, although views.student has none; if size or edges matter, remove it too",
				v.Teacher.Crop.Scale)
		}
	}
	if size := s.Student.TrainSize; size > 0 && size < s.Student.Size && !crops(v.Student) && (!inherits || !crops(v.Teacher)) {
		warn("student.train_size: is %d, but no view is cropped, so the student will see things %.0f%% larger than in training; set it to 0",
			size, 100*(float64(s.Student.Size)/float64(size)-1))
	}
}

// aligned reports whether each pixel of the student's view shows the same place as that of the teacher's.
func (v Views) aligned() bool {
	still := func(v View) bool {
		return v.Crop == Crop{Scale: [2]float64{1, 1}, Ratio: [2]float64{1, 1}} && v.Shift == 0 && v.Flip == 0 && v.Warp == 0 && v.Rotate == 0
	}
	return v.Policy == PolicySame || still(v.Student) && (v.Policy == PolicyNested || still(v.Teacher))
}

// warnMutual warns about mutual information settings that are known to fail, as the tests of package loss show.
func (s *Spec) warnMutual(warn func(string, ...any), path string, t Term) {
	groups := max(t.groups(), 1)
	// A batch of N images supports a joint of about N/10 classes.
	if n := t.channels(s); n/groups*10 > s.Batch {
		what := fmt.Sprintf("student.outputs is %d", n)
		if groups > 1 {
			what = fmt.Sprintf("each of the %d feature groups of %s has %d", groups, path, n/groups)
		}
		warn("batch: %d images can estimate the joint of about %d classes, but %s; use a larger batch", s.Batch, s.Batch/10, what)
	}
	if t.Joint == JointSymmetric && s.Teacher != nil && s.Student.Init != s.Teacher.Model {
		warn("%s.joint: between two different networks even a constant student has mutual information in the symmetric "+
			"joint; watch the product joint's, which is always reported, or use product", path)
	}
	if len(t.Prior.Mean) > 0 && t.Prior.Update == UpdateNatural && !t.Start.Hold {
		warn("%s.prior.mean: when the KL term fades out, an offset of more than about 0.1 can empty a frequent class; keep the KL "+
			"term with start.hold (docs/loss.md)", path)
	}
	switch update := t.Prior.Update; {
	case update == UpdateMinimize:
		warn("%s.prior.update: minimize moves the prior away from the student, which then collapses to one class; use natural", path)
	case update == UpdateMaximize:
		warn("%s.prior.update: with maximize the prior lags the student, which then merges its classes; use natural", path)
	case update == UpdateNone:
		warn("%s.prior.update: with none the prior is constant, so nothing keeps the student's classes apart; use natural", path)
	case t.Prior.Rate <= 0.5:
		warn("%s.prior.rate: at a rate of %v the prior lags the student, which then merges its classes; use 1", path, t.Prior.Rate)
	}
}

func (s *Spec) warnCollapse(warn func(string, ...any)) {
	c := s.Collapse
	if c.EffectiveRank > 0 && s.Health.RankEvery == 0 {
		warn("collapse.effective_rank: is %v, but health.rank_every is 0, so the rank is never measured; set it to 1 or more",
			c.EffectiveRank)
	}
	f, _ := fieldAt("collapse.patience")
	bounded := c.EffectiveRank > 0 || s.Teacher != nil && (c.UsedClasses > 0 || c.Information > 0)
	if !bounded && strconv.Itoa(c.Patience) != f.Default {
		warn("collapse.patience: is %d, but no other key of collapse is in use, so nothing stops the job; set a threshold "+
			"(without a teacher, effective_rank)", c.Patience)
	}
}

// warnUnused reports keys that differ from their default but have no effect, because their own or their section's condition is not met.
func warnUnused(warn func(string, ...any), root, section reflect.Value, path string, unmet *Condition) {
	for i := range section.NumField() {
		child := below(path, section.Type().Field(i).Tag.Get("yaml"))
		v := section.Field(i)
		f, _ := fieldAt(child)
		if v.Kind() == reflect.Pointer {
			v = v.Elem()
		}
		unmet := unmet
		for _, only := range []*Condition{f.Only, ownView(root, child)} {
			if unmet == nil && only != nil && !only.holds(root, child) {
				unmet = only
			}
		}
		switch {
		case !v.IsValid():
		case f.Type == TypeList:
			for i := range v.Len() {
				warnUnused(warn, root, v.Index(i), below(child, strconv.Itoa(i)), unmet)
			}
		case f.Type == TypeSection:
			warnUnused(warn, root, v, child, unmet)
		case unmet != nil:
			usual := reflect.New(v.Type()).Elem()
			setDefault(usual, f, f.defaultIn(root, child))
			if !reflect.DeepEqual(v.Interface(), usual.Interface()) {
				warn("%s: is %v, but has an effect only when %s", child, v.Interface(), unmet)
			}
		}
	}
}

// ownView returns an extra condition for keys that apply only if the student's view differs from the teacher's.
func ownView(root reflect.Value, path string) *Condition {
	operation := strings.HasPrefix(path, "views.student.") && !strings.HasPrefix(path, "views.student.normalize")
	taught := Condition{"teacher", []string{"present"}}
	if path != "views.strength" && !operation || !taught.holds(root, path) {
		return nil
	}
	return &Condition{"views.policy", []string{PolicyIndependent, PolicyNested}}
}
