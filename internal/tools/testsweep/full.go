//go:build sweeps

package testsweep

// Full says whether tests try all their cases.
const Full = true
