package main

import "testing"

// BenchmarkStep is Pupil's side of each case alone, for profiles:
//
//	go test -run '^$' -bench Step/tune160.mobilenet -cpuprofile cpu.prof ./internal/tools/bench
func BenchmarkStep(b *testing.B) {
	for _, c := range stepCases {
		b.Run(c.name, func(b *testing.B) {
			m, err := newModels(c, b.TempDir())
			if err != nil {
				b.Fatal(err)
			}
			o, err := newOurStep(m)
			if err != nil {
				b.Fatal(err)
			}
			defer o.close()
			if err := o.run(b.Context(), 2); err != nil {
				b.Fatal(err)
			}
			for b.Loop() {
				if err := o.run(b.Context(), 1); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
