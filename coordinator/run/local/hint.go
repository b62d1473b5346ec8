package local

import (
	"cmp"
	"strconv"
	"strings"

	"pupil/internal/base/system"
	"pupil/internal/job/wire"
	"pupil/internal/ops/tracing"
)

// hint is the command that resumes the run.
func (e *execution) hint() string {
	c := e.config
	if c.Hint != "" {
		return c.Hint
	}
	words := []string{
		system.Quote(c.Program), "run", system.Quote(c.JobFile), "--workers", strconv.Itoa(c.Workers), "--threads", strconv.Itoa(c.Threads),
		"--storage", system.Quote(e.place.where),
	}
	if p := e.dataPlane(); p != wire.LocalPlane {
		words = append(words, "--data-plane", string(p))
	}
	if c.MinWorkers > 1 {
		words = append(words, "--min-workers", strconv.Itoa(c.MinWorkers))
	}
	if c.WorkerBinary != "" {
		words = append(words, "--worker-binary", system.Quote(c.WorkerBinary))
	}
	for _, w := range append(c.teacherCache(), c.tracing()...) {
		words = append(words, system.Quote(w))
	}
	for _, o := range c.Overrides {
		words = append(words, "--set", system.Quote(o))
	}
	return strings.Join(append(words, "--resume"), " ")
}

// dataPlane is the way of the workers' sums.
func (e *execution) dataPlane() wire.DataPlane { return cmp.Or(e.config.DataPlane, wire.LocalPlane) }

// teacherCache are the flags of the cache of the teacher's outputs, the same for a run and for its workers.
func (c Config) teacherCache() (words []string) {
	if c.TeacherCache != "" {
		words = append(words, "--teacher-cache", c.TeacherCache)
		if c.TeacherCacheSize != "" {
			words = append(words, "--teacher-cache-size", c.TeacherCacheSize)
		}
	}
	return words
}

// tracing are the flags of traces, the same for a run and for its workers.
func (c Config) tracing() (words []string) {
	if c.TraceURL != "" {
		words = append(words, "--trace-otlp", c.TraceURL)
	}
	if c.TraceEvery > 0 && c.TraceEvery != tracing.DefaultEvery {
		words = append(words, "--trace-every", strconv.Itoa(c.TraceEvery))
	}
	return words
}
