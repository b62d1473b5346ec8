package detector

import (
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
	"pupil/internal/task/scene"
)

// A job stores the teacher's boxes, its answers, in the rows that package boxes defines.
const (
	RowWidth   = boxes.RowWidth
	MostImages = boxes.MostImages
)

// Task returns the task of a Head's predictions, which is boxes.
func (*Head) Task() task.Task { return boxes.Task{} }

// Finder decodes a detector's stored outputs for one image into boxes of a job's classes. [Head] and [Trained] implement it.
type Finder interface {
	Find(values []float32) []boxes.Found // the highest score first
	Predict(m *task.Map, o task.Options) task.Prediction

	names() []string
	survey(images [][]boxes.Found) []Class
	judge(found []boxes.Found, thresholds []float64) []boxes.Found
}

func (h *Head) names() []string { return h.Classes }

func (h *Head) survey(images [][]boxes.Found) []Class { return Survey(images, len(h.Classes)) }

func (*Head) judge(found []boxes.Found, thresholds []float64) []boxes.Found {
	return Judge(found, thresholds)
}

// Heap collects a detector's candidate boxes over all images of a job, so that each class's score threshold can be chosen from the whole dataset.
//
// The caller adds each image with [Heap.Add], and calls [Heap.Settle] if Crops is not 0. [Heap.Survey] then gives the thresholds, with which [Heap.Answers] or
// [Heap.Targets] turns the candidates into labels.
type Heap struct {
	Finder
	Crops int // the most boxes of an image that an image-text model reclassifies for a Head; 0: the detector's classes are final

	waiting []unsettled
	images  []int
	found   [][]boxes.Found
}

// Candidates are one image's boxes, before the classes' thresholds are applied.
type Candidates struct {
	Boxes   []boxes.Found
	Ballots []Ballot // one for each box, if their classes are to be settled
}

// Candidates decodes the detector's outputs for one image, as Find does. It does not change the heap; pass the result to [Heap.Take].
func (p *Heap) Candidates(values []float32) Candidates {
	h, reads := p.Finder.(*Head)
	if !reads {
		return Candidates{Boxes: p.Find(values)}
	}
	found := slices.DeleteFunc(h.candidates(values), func(c candidate) bool { return certainty(c.Score, Threshold) < doubtful }) // background at any threshold
	if p.Crops == 0 {
		return Candidates{Boxes: boxesOf(found)}
	}
	return Candidates{boxesOf(found), ballots(found, h.ambiguous(values, p.Crops))}
}

// Take adds an image's candidates to the heap. image is its index in the dataset.
func (p *Heap) Take(image int, c Candidates) {
	found := slices.Clone(c.Boxes)
	p.images, p.found = append(p.images, image), append(p.found, found)
	for i, b := range c.Ballots {
		p.waiting = append(p.waiting, unsettled{b, &found[i].Class, image})
	}
}

// Add decodes the detector's outputs for an image, and adds the candidates to the heap.
func (p *Heap) Add(image int, values []float32) { p.Take(image, p.Candidates(values)) }

// Survey finds each class's threshold.
func (p *Heap) Survey() []Class { return p.survey(p.found) }

// Answers returns the pseudo-labels of the unannotated images, as rows of package boxes. showing lists, for each class, the images with a confident box of it.
func (p *Heap) Answers(thresholds []float64, targets []string) (answers []float32, showing [][]int) {
	showing = make([][]int, len(p.names()))
	for i, image := range p.images {
		if targets[image] != "" {
			continue
		}
		taught := p.judge(p.found[i], thresholds)
		answers = boxes.AppendRows(answers, image, taught)
		for class := range showing {
			if slices.ContainsFunc(taught, func(f boxes.Found) bool { return f.Class == class && f.Score >= boxes.Sure }) {
				showing[class] = append(showing[class], image)
			}
		}
	}
	return answers, showing
}

// Targets returns the label of each image, by its number.
func (p *Heap) Targets(thresholds []float64) map[int]string {
	targets := map[int]string{}
	for i, image := range p.images {
		targets[image] = boxes.Target(p.judge(p.found[i], thresholds), p.names())
	}
	return targets
}

// TargetOf returns the boxes of a Finder's prediction as a label.
func TargetOf(p task.Prediction) string {
	found := slices.Clone(p.(boxes.Prediction).Found())
	for i := range found {
		found[i].Score = boxes.Sure
	}
	return boxes.Target(found, p.(boxes.Prediction).Classes)
}

// SureTargets returns the confident boxes among a job's answers as labels, for a sample of the images.
func SureTargets(answers []float32, images int, classes []string) (targets []string) {
	const most = 200
	taught := slices.DeleteFunc(boxes.FromRows(answers, images), func(found []boxes.Found) bool { return len(found) == 0 })
	for _, found := range subset.Spread(taught, most) {
		targets = append(targets, boxes.Target(slices.DeleteFunc(found, func(f boxes.Found) bool { return f.Score < boxes.Sure }), classes))
	}
	return targets
}

// StandIn returns placeholder answers, with one box that covers each image, so that a job's views can be drawn without running its teacher.
func StandIn(images []int) (answers []float32) {
	for _, image := range images {
		answers = boxes.AppendRows(answers, image, []boxes.Found{{Score: 1, Box: scene.Whole}})
	}
	return answers
}
