package setup

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"pupil/internal/data/target"
	"pupil/internal/job/wire"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/zoo/trained"
)

// Previous opens the student that a job with student.continues starts from.
func (j *Job) Previous(ctx context.Context) (*trained.Model, error) {
	o, err := j.weightsOptions(ctx, j.Spec.Student.InitSHA256, wire.InitFolder)
	if err != nil {
		return nil, err
	}
	m, err := trained.Open(ctx, j.Spec.Student.Init, o)
	if err != nil {
		return nil, fmt.Errorf("student.init: %w", err)
	}
	if m.Config.Task != j.StudentConfig.Task {
		return nil, fmt.Errorf("student.continues: student.init has the task %s, not %s; remove that key", cmp.Or(m.Config.Task, target.Classes), j.Task.Name())
	}
	return m, nil
}

// continueFrom completes a state that has the previous student's weights. It computes the result only once.
func (j *Job) continueFrom(ctx context.Context, s *graph.State) error {
	if j.continued == nil { // the first call is that of the goroutine that has opened the job
		if err := j.inheritLogits(ctx, s); err != nil {
			return err
		}
		j.continued = slices.Clone(s.Params)
	}
	copy(s.Params, j.continued)
	return nil
}

// inheritLogits gives each output of the last layer the weights that it had in the previous student. A new class starts from the mean of the
// old ones.
func (j *Job) inheritLogits(ctx context.Context, s *graph.State) error {
	old, err := j.Previous(ctx)
	if err != nil || len(old.Config.Classes) == 0 || len(j.StudentConfig.Classes) == 0 {
		return err
	}
	if f := j.folded; f != nil && j.dense() == nil && (!f.newClassifier || lastLayer(old.Network).Type != graph.Linear) { // it is all there, or has no weights by class
		return nil
	}
	last := func(n *nn.Network) []*graph.Param { return []*graph.Param{lastLayer(n).Weight, lastLayer(n).Bias} }
	origins, classes := origins(old.Config, j.StudentConfig), len(old.Config.Classes)
	for i, p := range last(j.Student) {
		from, to := last(old.Network)[i].Of(old.State.Params), p.Of(s.Params) // [inputs, outputs]
		if len(from)/old.Config.Outputs != len(to)/len(origins) {
			return fmt.Errorf("student.continues: %s of student.init takes other features than this student's; remove that key", p.Name)
		}
		for row := range slices.Chunk(from, old.Config.Outputs) {
			var sum float32
			for _, v := range row[:classes] {
				sum += v
			}
			for k, origin := range origins {
				if to[k] = sum / float32(classes); origin >= 0 {
					to[k] = row[origin]
				}
			}
			to = to[len(origins):]
		}
	}
	return j.imprint(ctx, s, origins)
}

// origins returns the old output for each new one, or -1.
func origins(old, updated nn.ModelConfig) (all []int) {
	index := map[string]int{}
	for k, name := range old.Classes {
		index[name] = k + 1
	}
	for _, name := range updated.Classes {
		if target.KindOf(updated.Task).Numeric {
			name = nearestBin(old.Classes, name)
		}
		all = append(all, index[name]-1)
	}
	for k := len(old.Classes); k < old.Outputs; k++ { // a box's coordinates follow the classes
		all = append(all, k)
	}
	return all
}

func nearestBin(bins []string, bin string) string {
	wanted, _ := target.DecodeNumber(bin) // the task checks the names
	distance := func(name string) float64 {
		value, _ := target.DecodeNumber(name)
		return math.Abs(value - wanted)
	}
	return slices.MinFunc(bins, func(a, b string) int { return cmp.Compare(distance(a), distance(b)) })
}
