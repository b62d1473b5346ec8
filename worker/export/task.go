package export

import (
	"fmt"

	"pupil/internal/data/target"
	"pupil/internal/net/graph"
	"pupil/internal/task"
	"pupil/internal/task/tags"
	"pupil/internal/task/tasks"
)

// task names what the file's outputs mean; "": classes.
func (c *Config) task() string {
	switch {
	case c.Head != nil:
		return c.Head.Task
	case c.Own:
		return c.Model.Task
	}
	return ""
}

// readout returns the task's operations on the logits of g.
func (c *Config) readout(g *graph.Graph) (*graph.Graph, error) {
	t, err := tasks.Find(c.task())
	if err != nil {
		return nil, fmt.Errorf("export: %w", err)
	}
	if _, targeted := t.(task.Targeted); targeted || c.dense() {
		return t.Readout(c.Classes(), c.Calibration), nil
	}
	logits := g.Shape(graph.Logits).C // classes need not have names
	if c.NoneClass {
		logits++
	}
	return t.Readout(make([]string, logits), nil), nil
}

// labels are the names of the first output's columns. A number has none.
func (c *Config) labels() []string {
	if c.task() == target.Number {
		return nil
	}
	return c.Classes()
}

// thresholds are the scores from which the tags apply; nil for another task.
func (c *Config) thresholds() []float64 {
	if c.task() != target.Tags {
		return nil
	}
	return tags.Thresholds(c.Classes(), c.Calibration)
}

// describeTask adds a task's names and calibration to a file's metadata. For tags or a number it explains the outputs, and removes the classes,
// which nobody must take them for.
func (c *Config) describeTask(m map[string]string) error {
	t, err := tasks.Find(c.task())
	if _, targeted := t.(task.Targeted); targeted {
		delete(m, "classes")
	}
	if checker, ok := t.(task.Checker); ok {
		err = task.Describe(m, checker, c.Classes(), c.Calibration)
	}
	if err != nil {
		return fmt.Errorf("export: %w", err)
	}
	switch c.task() {
	case target.Tags:
		m["tags"], m["thresholds"] = asJSON(c.Classes()), asJSON(c.thresholds())
		m["output.scores"] = "the probability of each tag, which applies if it reaches the tag's threshold"
	case target.Number:
		m["output.value"] = "the estimate, in the unit of the labels"
		m["output.range"] = "the low and the high end of a range that holds for 90% of new images"
	}
	return nil
}
