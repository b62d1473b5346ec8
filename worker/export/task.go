package export

import (
	"fmt"
	"maps"

	"pupil/internal/net/graph"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
)

// taskName is the stored name of the task of the file's classifier, which is empty for the default one.
func (c *Config) taskName() string {
	switch {
	case c.Head != nil:
		return c.Head.Task
	case c.Own:
		return c.Model.Task
	}
	return ""
}

// task says what the file's outputs mean. validate refuses an unknown one.
func (c *Config) task() task.Task {
	if t, err := tasks.Find(c.taskName()); err == nil {
		return t
	}
	return tasks.Default
}

// exported is what the task says of the file.
func (c *Config) exported() task.Export { return c.task().Export(c.Classes(), c.Calibration) }

// readout returns the task's operations on the logits of g. It is nil for a dense task, whose map each format decodes with operations of its own.
func (c *Config) readout(g *graph.Graph) *graph.Graph {
	t, pooled := c.task().(task.Pooled)
	switch {
	case !pooled:
		return nil
	case !t.Traits().ByClass:
		return t.Readout(c.Classes(), c.Calibration)
	}
	logits := g.Shape(graph.Logits).C // classes need not have names
	if c.NoneClass {
		logits++
	}
	return t.Readout(make([]string, logits), nil)
}

// labels are the names of the first output's columns, if it has any.
func (c *Config) labels() []string {
	if c.exported().NamesKey == "" {
		return nil
	}
	return c.Classes()
}

// describeTask adds the task's names and calibration to a file's metadata, and explains the outputs.
func (c *Config) describeTask(m map[string]string) error {
	t, err := tasks.Find(c.taskName())
	if checker, ok := t.(task.Checker); ok {
		err = task.Describe(m, checker, c.Classes(), c.Calibration)
	}
	if err != nil {
		return fmt.Errorf("export: %w", err)
	}
	e := c.exported()
	if labels := c.labels(); len(labels) > 0 {
		m[e.NamesKey] = asJSON(labels)
	}
	maps.Copy(m, e.Metadata)
	return nil
}
