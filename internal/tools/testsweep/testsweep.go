// Package testsweep sizes the tests that repeat one check over many shapes, networks or seeds. A plain go test tries a fixed sample of the
// cases. With the build tag "sweeps", which `make test-sweeps` sets, it tries them all.
package testsweep

// Choose returns the value for this build: a sample of the cases or all of them, or their number.
func Choose[T any](sample, all T) T {
	if Full {
		return all
	}
	return sample
}

// Every samples every nth case, from the first on. In a full sweep it returns all cases.
func Every[T any](n int, cases []T) []T {
	var sample []T
	for i := 0; i < len(cases); i += n {
		sample = append(sample, cases[i])
	}
	return Choose(sample, cases)
}
