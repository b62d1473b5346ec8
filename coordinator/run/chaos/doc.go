// Package chaos runs a job on a cluster of local processes (broker, coordinators and workers) while it kills, stops and disconnects them on a schedule.
// It also runs the same job without faults, and reports whether the weights are the same, whether each sample was used exactly once, and how long each
// fault delayed training.
//
// The schedule is reproducible: it comes from a file or a seed. Faults are scheduled by time, so the step that a fault hits varies between runs; the
// result must not depend on it.
package chaos
