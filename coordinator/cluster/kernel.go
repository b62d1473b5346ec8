package cluster

import (
	"cmp"
	"slices"
	"time"
)

// supports says whether a worker can compute in a kernel class.
func (w *Worker) supports(class string) bool {
	return class == w.Kernel || class != "" && class == w.FallbackKernel
}

// kernelFor returns the class in which some workers would compute a run. If they have none in common, some do not support it. That is an error,
// and so is a class other than the checkpoint's, which the workers report when they read it.
func (s *State) kernelFor(r *Run, ids []string) string {
	if r.pinned() {
		return r.Kernel
	}
	first := s.Worker(ids[0])
	classes := []string{first.Kernel, first.FallbackKernel}
	if r.RestoreKernel != "" {
		classes = []string{r.RestoreKernel}
	}
	for _, class := range classes {
		if s.lacking(ids, class) == nil {
			return class
		}
	}
	return first.Kernel
}

// lacking returns the first of the workers that does not support a class, or nil.
func (s *State) lacking(ids []string, class string) *Worker {
	for _, id := range ids {
		if w := s.Worker(id); !w.supports(class) {
			return w
		}
	}
	return nil
}

// restorers returns the free workers that support the class of a resumed run's checkpoint. If these are too few it returns all, so that the run
// fails with the reason instead of waiting.
func (p *pool) restorers(r *Run) []*Worker {
	if r.pinned() || r.RestoreKernel == "" {
		return p.free
	}
	able := slices.DeleteFunc(slices.Clone(p.free), func(w *Worker) bool { return !r.suits(w) || !w.supports(r.RestoreKernel) })
	if len(able) < r.MinWorkers {
		return p.free
	}
	return able
}

// pin records the class and numerics in which a worker is to compute a run. Stored commands may name no class: it is the worker's own.
// If a run begins in a class that slows free workers down, an event says why.
func (s *State) pin(r *Run, w *Worker, class string, at time.Time) {
	r.Kernel, r.Numerics = cmp.Or(class, w.Kernel), w.Numerics
	if r.pinned() {
		return
	}
	free := s.pool(at, Config{}).free
	limited := slices.IndexFunc(free, func(w *Worker) bool { return w.Kernel == r.Kernel })
	switch {
	case !slices.ContainsFunc(free, func(w *Worker) bool { return w.Kernel != r.Kernel && w.supports(r.Kernel) }):
	case r.RestoreKernel == r.Kernel:
		s.event(at, r.Run, "", "the run uses the slower %s kernels, because its checkpoint was written with them", r.Kernel)
	case limited >= 0:
		s.event(at, r.Run, "", "the run uses the slower %s kernels, because worker %s has no others", r.Kernel, free[limited].ID)
	}
}
