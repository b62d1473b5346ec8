package recipe

import (
	"slices"

	"pupil/coordinator/plan/intent"
	"pupil/coordinator/plan/threshold"
	"pupil/internal/data/matters"
	"pupil/internal/job"
)

// method is a way to train. Its loss, views and optimiser are in the file of its name, in the folder methods.
type method struct {
	name    string
	reason  []string // the facts that call for the method
	tunedIf string   // the fact under which the student is the one that the file's optimiser was tuned on
}

// methods are in order of precedence.
var methods = []method{
	{"boxes", []string{"the task is boxes"}, "the student is YOLOX"},
	{"masks", []string{"the task is masks or boxes"}, "the default student is fine-tuned"},
	{"shrunk-faces", []string{"the student is the cut teacher", "the images are faces"}, "the student is the cut teacher"},
	{"shrunk", []string{"the student is the cut teacher"}, "the student is the cut teacher"},
	{"faces", []string{"the images are faces"}, "the student is the default"},
	{"targets", []string{"the task is not classes"}, "the default student is fine-tuned"},
	{"live-teacher", []string{"the teacher runs in every step"}, "the student is the default"},
	{"extractor", []string{"the student has no classifier"}, "the default student is fine-tuned"},
	{"patch-features", []string{"the teacher's patch features are stored"}, "the job suits Muon"},
	{"pooled-features", []string{"the teacher's features are stored"}, "the job suits Muon"},
	{"answers", []string{"the teacher has a head"}, "the job suits Muon"},
	{"labels", []string{"the images have classes"}, "the job suits Muon"},
}

// facts are the statements on which methods and their exceptions depend, each with its truth for a job.
type facts map[string]bool

func (f facts) hold(statement string) bool { return f[statement] }

func (f facts) all(statements []string) bool {
	return !slices.ContainsFunc(statements, func(s string) bool { return !f[s] })
}

// chooseMethod returns the first method whose reason holds. Choose has refused a job that has none.
func chooseMethod(f facts) method {
	return methods[slices.IndexFunc(methods, func(m method) bool { return f.all(m.reason) })]
}

// facts returns those of the job on its present rung, and with its present plan.
func (r *Recipe) facts() facts {
	w, p, t, n := r.request, r.request.Pictures, r.request.traits(), r.rung
	return facts{
		"the task is boxes":                 t.Detected,
		"the task is masks or boxes":        t.Dense,
		"the labels do not depend on light": t.Jittered,
		"the task is not classes":           !t.ByClass,

		"the images have classes":             len(p.Classes) > 1,
		"some images have labels":             p.labelled() > 0,
		"all images have labels":              w.Supervised() && p.allLabelled(),
		"there are very many classes":         len(p.Classes) > job.ManyClasses,
		"there are many images":               p.Train >= threshold.ManyImages,
		"the images are faces":                w.Faces,
		"the images' exact values may matter": p.measured(),
		"the images are grey":                 p.Channels != 3,
		"the images seem to have no top":      p.Frame.Topless,
		"some objects are small":              p.Frame.smallObjects(),

		"the job has a teacher":                   w.Teacher != nil,
		"the teacher has a head":                  w.Head,
		"the teacher is weak":                     w.Weak,
		"the teacher is a classifier":             w.Teacher != nil && w.Teacher.Outputs > 1,
		"the teacher has learned these classes":   w.Expert,
		"the teacher runs in every step":          w.live,
		"the teacher sees several views":          n.views > 0,
		"the teacher's features are stored":       w.Stored(),
		"the teacher's patch features are stored": w.learnsPatches(n),
		"a detector labels the images":            w.Detects,

		"the student is the default":             w.Start.tried(),
		"the student is fine-tuned":              w.fineTuned,
		"the default student is fine-tuned":      w.Start.tried() && w.fineTuned,
		"the student is YOLOX":                   w.yolox,
		"the student is the cut teacher":         w.Replaces,
		"the student is a network from ONNX":     w.imported,
		"the student was cut for a chip":         w.cutForChip(),
		"the student starts from random weights": w.untrained(),
		"the student trains no batch norms":      w.steady,
		"the student has no classifier":          w.Extractor(),
		"the student has the plain decoder":      !w.aligns,
		"the student labels images itself":       !p.allLabelled() && !p.Frame.Uniform && !w.Detects,
		"the student will see close-ups":         p.Frame.CloseUps,
		"the start finds these classes well":     r.gentle(),

		"the job suits Muon":                   w.muon && !r.plan.projected, // on which Muon was not tried
		"the default student has ample images": w.fineTuned && w.classifies() && p.Train >= threshold.AmpleImages,
		"the job is long":                      n.varied,
		"the batch is large":                   r.plan.batch() > 64,
		"the views are crops":                  t.Croppable && !w.Faces,

		"a short job has many annotated images of small objects": r.mild(),
		"edges matter and size does not":                         p.Matters&intent.Uncropped == matters.Edges,
		"a crop would blur the images or hide their size":        n.size <= intent.SmallInput || p.Matters&intent.Uncropped == matters.Size,
	}
}
