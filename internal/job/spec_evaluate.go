package job

import (
	"cmp"

	"pupil/internal/learn/confidence"
)

// Evaluate says what is measured when the job ends on dataset.test: accuracies of k nearest neighbours and of a linear
// probe.
type Evaluate struct {
	Neighbors   int     `yaml:"neighbors" json:"neighbors"`     // k
	Temperature float64 `yaml:"temperature" json:"temperature"` // T in a neighbour's vote exp(similarity / T)
	Bank        int     `yaml:"bank" json:"bank"`               // training images to learn from, spread evenly; 0: all
	Baselines   bool    `yaml:"baselines" json:"baselines"`     // the teacher and the untrained student too
	Quick       bool    `yaml:"quick" json:"quick,omitempty"`   // evaluate on samples
	Brief       bool    `yaml:"brief" json:"brief,omitempty"`   // a run measures only what it prints

	Exemplars int `yaml:"exemplars" json:"exemplars,omitempty"` // images of each class that the run keeps for updates

	QuickStudent bool `yaml:"quick_student" json:"quick_student,omitempty"` // The run keeps a quick student, if that saves time.

	Best  string  `yaml:"best" json:"best,omitempty"`     // the model to leave beside the student; "": none
	MaxMS float64 `yaml:"max_ms" json:"max_ms,omitempty"` // that it may take for an image, on average; 0: any
	MaxMB float64 `yaml:"max_mb" json:"max_mb,omitempty"` // of its weights; 0: any

	MinAccuracy float64 `yaml:"min_accuracy" json:"min_accuracy,omitempty"` // that it should have on new images; 0: any

	MinRecall string `yaml:"min_recall" json:"min_recall,omitempty"` // the default of the run's models, as --min-recall takes it; "": none
}

// Recalls reads MinRecall.
func (e Evaluate) Recalls() (r confidence.Recalls, err error) {
	err = r.Set(cmp.Or(e.MinRecall, confidence.NoRecalls))
	return r, err
}

// Values of evaluate.best.
const (
	BestAuto    = "auto"
	BestQuicker = "quicker"
	BestInt8    = "int8"
	BestQuick   = "quick"
	BestStudent = "student"
	BestCascade = "cascade"
	BestTeacher = "teacher"
)

// BestValues lists the values of evaluate.best.
func BestValues() []string {
	return []string{BestAuto, BestQuicker, BestInt8, BestQuick, BestStudent, BestCascade, BestTeacher}
}

// OfStudent reports whether a value of evaluate.best names the student, or one of its faster forms.
func OfStudent(best string) bool {
	return best == BestQuicker || best == BestInt8 || best == BestQuick || best == BestStudent
}
