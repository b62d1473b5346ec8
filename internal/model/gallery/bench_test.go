package gallery_test

import (
	"fmt"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/base/system"
	"pupil/internal/model/gallery"
	"pupil/storage/dir"
)

// made is an image of a person, of 1,280 features. Those of one person have a cosine of about 0.5, and those of two about 0.
func made(person, image int) []float32 {
	centre, r := random.New(random.PurposeTest, 5, uint64(person)), random.New(random.PurposeTest, 6, uint64(person), uint64(image))
	v := make([]float32, 0, 1280)
	for len(v) < cap(v) {
		a, b := centre.Uint64(), r.Uint64()
		for range 4 {
			v = append(v, float32(int16(a))+float32(int16(b)))
			a, b = a>>16, b>>16
		}
	}
	return v
}

// BenchmarkGallery has four images of each person. It reports the processor time besides the time, since machines are busy.
func BenchmarkGallery(b *testing.B) {
	const images, portion = 4, 250_000
	for _, entries := range []int{200_000, 1_000_000} {
		b.Run(fmt.Sprint(entries), func(b *testing.B) {
			folder, err := dir.New(b.TempDir())
			if err != nil {
				b.Fatal(err)
			}
			add := func(first, last int) {
				if err := gallery.Update(b.Context(), folder, "g", "digest", 1280, "me", func(g *gallery.Gallery) error {
					for i := first; i < last; i++ {
						if _, err := g.Add(fmt.Sprint("person ", i/images), fmt.Sprintf("people/%d/%d.jpg", i/images, i%images), made(i/images, i%images)); err != nil {
							return err
						}
					}
					g.Calibrate(0.01)
					return nil
				}); err != nil {
					b.Fatal(err)
				}
			}
			for first := 0; first < entries; first += portion {
				add(first, min(first+portion, entries))
			}
			timed := func(name string, do func(n int)) {
				b.Run(name, func(b *testing.B) {
					before, n := system.ProcessorSeconds(), 0
					for b.Loop() {
						do(n)
						n++
					}
					b.ReportMetric((system.ProcessorSeconds()-before)*1e3/float64(n), "cpu-ms/op")
				})
			}
			more := entries
			timed("enroll", func(int) {
				add(more, more+1)
				more++
			})
			var g *gallery.Gallery
			timed("open", func(int) {
				if g, err = gallery.Load(b.Context(), folder, "g", "digest"); err != nil {
					b.Fatal(err)
				}
			})
			right, asked := 0, 0
			timed("identify", func(n int) {
				person := n * 7919 % (entries / images)
				a, err := g.Identify(made(person, images), 3)
				if err != nil {
					b.Fatal(err)
				}
				if asked++; a.Identity == fmt.Sprint("person ", person) {
					right++
				}
			})
			b.Logf("%d of %d images found", right, asked)
		})
	}
}
