package detector

import (
	"image"
	"math"
	"slices"

	"pupil/augment"
	"pupil/internal/net/yolo"
)

// Letterboxed returns a network's input, normalised by a view: the image in its window, on grey.
func Letterboxed(c yolo.Convention, l yolo.Letterbox, view *augment.Pipeline, img *augment.Image) []float32 {
	config, size := view.Config(), l.Window.Size()
	if !c.Antialiased {
		img = interpolated(img, size)
	}
	grey := slices.Repeat([]float32{yolo.Grey / 255.0}, config.Channels)
	for k, mean := range config.Mean {
		grey[k] = (grey[k] - float32(mean)) / float32(config.Std[k])
	}
	row := size.X * config.Channels
	fitted, padded := make([]float32, size.Y*row), slices.Repeat(grey, l.Input.X*l.Input.Y)
	view.Stretch(fitted, img, size.X, size.Y, image.Rectangle{Max: size})
	for y := range size.Y {
		copy(padded[((l.Window.Min.Y+y)*l.Input.X+l.Window.Min.X)*config.Channels:], fitted[y*row:][:row])
	}
	return padded
}

// tap is the two neighbouring rows or columns that a new one lies between, and their weights.
type tap struct{ at, weight [2]int }

// taps has weights of 11 bits.
func taps(from, to int) []tap {
	const one = 1 << 11
	all := make([]tap, to)
	for i := range all {
		first, share := math.Modf(max(0, (float64(i)+0.5)*float64(from)/float64(to)-0.5))
		weight := int(math.RoundToEven(share * one))
		all[i] = tap{[2]int{int(first), min(int(first)+1, from-1)}, [2]int{one - weight, weight}}
	}
	return all
}

// interpolated resizes an image as OpenCV's INTER_LINEAR does, whose rounding it follows. Each pixel comes from only four, however much the image shrinks.
func interpolated(img *augment.Image, size image.Point) *augment.Image {
	n, columns := img.Channels, taps(img.Width, size.X)
	pixels := make([]uint8, 0, size.X*size.Y*n)
	for _, y := range taps(img.Height, size.Y) {
		for _, x := range columns {
			for channel := range n {
				quarters := 0
				for k, row := range y.at {
					line := img.Pix[row*img.Width*n+channel:]
					across := int(line[x.at[0]*n])*x.weight[0] + int(line[x.at[1]*n])*x.weight[1]
					quarters += ((across >> 4) * y.weight[k]) >> 16
				}
				pixels = append(pixels, uint8((quarters+2)/4))
			}
		}
	}
	return &augment.Image{Width: size.X, Height: size.Y, Channels: n, Pix: pixels}
}
