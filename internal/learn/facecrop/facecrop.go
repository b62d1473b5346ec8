// Package facecrop turns photographs into the aligned faces that a student learns from. A machine and a cluster's workers do that alike.
package facecrop

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"image/jpeg"
	"math"

	"pupil/augment"
	"pupil/internal/base/parallel"
	"pupil/internal/base/schema"
	"pupil/internal/data/dataset"
	"pupil/internal/data/imagefile"
	"pupil/internal/learn/face"
	"pupil/storage"
	"pupil/storage/buckets"
)

// The files of a saved Cropper.
const (
	FinderFile = "finder.onnx"
	ConfigFile = "config.json"
)

// Cropper cuts faces out of images, and aligns them for a network.
type Cropper struct {
	Finder    *face.Finder `json:"-"`
	Size      int          `json:"size"`      // of a face's sides, in pixels
	Landmarks [][2]float64 `json:"landmarks"` // where its eyes, its nose and the corners of its mouth belong
}

// Save writes the files that Open reads.
func (c *Cropper) Save(ctx context.Context, to storage.Bucket) error {
	config, err := json.Marshal(c)
	if err != nil {
		return err
	}
	return errors.Join(storage.WriteAll(ctx, to, ConfigFile, config), storage.WriteAll(ctx, to, FinderFile, c.Finder.File()))
}

// Open reads a Cropper from the folder at a URL.
func Open(ctx context.Context, url string) (*Cropper, error) {
	const largest, mostPixels = 64 << 20, 1024
	from, err := buckets.Open(ctx, url)
	if err != nil {
		return nil, err
	}
	config, err := storage.ReadAll(ctx, from, ConfigFile, largest)
	if err != nil {
		return nil, err
	}
	var c Cropper
	if err := schema.One(config, &c); err != nil {
		return nil, fmt.Errorf("%s: %w", ConfigFile, err)
	}
	if c.Size < 1 || c.Size > mostPixels || len(c.Landmarks) != 5 {
		return nil, fmt.Errorf("%s must have a size of 1 to %d pixels and five landmarks", ConfigFile, mostPixels)
	}
	file, err := storage.ReadAll(ctx, from, FinderFile, largest)
	if err != nil {
		return nil, err
	}
	if c.Finder, err = face.NewFinder(file); err != nil {
		return nil, fmt.Errorf("%s: %w", FinderFile, err)
	}
	return &c, nil
}

// The reasons why an image that was searched gives no face.
const (
	NoFace   = "no face was found"
	TooSmall = "its faces are too small"
)

// Result is what one image gives: its faces as JPEG files, the largest first, or else the reason why it has none.
type Result struct {
	Faces  [][]byte
	Reason string
}

// Images returns the faces as parts of their image. An image with a label gives only its largest face.
func (r Result) Images(whole dataset.Image) (faces []dataset.Image) {
	for i, data := range r.Faces {
		part := whole.WithContent(func(context.Context) ([]byte, error) { return data, nil })
		if i > 0 {
			part.Name = fmt.Sprintf("%s#%d", whole.Name, i+1)
		}
		if faces = append(faces, part); whole.Label >= 0 {
			break
		}
	}
	return faces
}

// Crop passes the result of each image to take, from several threads at once.
func (c *Cropper) Crop(ctx context.Context, images []dataset.Image, threads int, take func(i int, r Result) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	_ = parallel.ForContext(ctx, len(images), threads, func(i int) { // its error is the cause below
		r, err := c.crop(ctx, images[i])
		if err == nil {
			err = take(i, r)
		}
		if err != nil {
			cancel(fmt.Errorf("%s: %w", images[i].Origin, err))
		}
	})
	return context.Cause(ctx)
}

func (c *Cropper) crop(ctx context.Context, image dataset.Image) (r Result, err error) {
	const leastEyes = 10 // pixels between them; a smaller face shows too little of who it is
	data, err := image.Read(ctx)
	if errors.Is(err, imagefile.ErrImage) {
		return Result{Reason: err.Error()}, nil
	} else if err != nil {
		return r, err
	}
	photo, err := augment.Decode(data, 3)
	if err != nil {
		return Result{Reason: err.Error()}, nil
	}
	found, err := c.Finder.Find(photo)
	if errors.Is(err, face.ErrCrowd) {
		return Result{Reason: err.Error()}, nil
	} else if err != nil {
		return r, err
	}
	for _, f := range found {
		if math.Hypot(f.Points[1][0]-f.Points[0][0], f.Points[1][1]-f.Points[0][1]) < leastEyes {
			continue
		}
		aligned := face.Align(photo, f, [5][2]float64(c.Landmarks), c.Size)
		var encoded bytes.Buffer
		if err := jpeg.Encode(&encoded, aligned.Drawn(c.Size, c.Size), &jpeg.Options{Quality: 95}); err != nil {
			return r, err
		}
		r.Faces = append(r.Faces, encoded.Bytes())
	}
	switch {
	case len(found) == 0:
		r.Reason = NoFace
	case len(r.Faces) == 0:
		r.Reason = TooSmall
	}
	return r, nil
}
