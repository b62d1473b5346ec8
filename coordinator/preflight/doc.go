// Package preflight checks a job's data before anything starts, for problems that would make training fail or give poor results.
package preflight
