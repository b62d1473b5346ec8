package newjob

import (
	"context"
	"os"
	"sync"

	"pupil/internal/base/system"
	"pupil/internal/learn/facecrop"
	"pupil/storage/dataset"
)

// crops keeps the faces of a job's images in a file.
type crops struct {
	cropper  *facecrop.Cropper
	images   []dataset.Image
	progress func(done, total int)

	mu      sync.Mutex // for the fields below
	file    *os.File
	size    int64
	faces   [][]dataset.Image // by image
	reasons []string          // why an image has none
	done    int
}

func newCrops(cropper *facecrop.Cropper, images []dataset.Image, file *os.File, progress func(done, total int)) *crops {
	return &crops{cropper: cropper, images: images, file: file, progress: progress, faces: make([][]dataset.Image, len(images)), reasons: make([]string, len(images))}
}

// find finds the faces of the images before end that have no result yet.
func (c *crops) find(ctx context.Context, end int) error {
	var numbers []int
	var images []dataset.Image
	for i, image := range c.images[:end] {
		if c.faces[i] == nil && c.reasons[i] == "" {
			numbers, images = append(numbers, i), append(images, image)
		}
	}
	c.report(end - len(images))
	return c.cropper.Crop(ctx, images, system.Cores(), func(i int, r facecrop.Result) error {
		defer c.advance()
		return c.keep(numbers[i], r)
	})
}

func (c *crops) report(done int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.done = done
	c.progress(c.done, len(c.images))
}

func (c *crops) advance() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.done++
	c.progress(c.done, len(c.images))
}

// keep appends the faces of an image to the file, from which they are read later.
func (c *crops) keep(image int, r facecrop.Result) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	faces := r.Images(c.images[image])
	for i := range faces {
		at, size := c.size, len(r.Faces[i])
		if _, err := c.file.WriteAt(r.Faces[i], at); err != nil {
			return err
		}
		c.size += int64(size)
		faces[i] = faces[i].WithContent(func(context.Context) ([]byte, error) {
			data := make([]byte, size)
			_, err := c.file.ReadAt(data, at)
			return data, err
		})
	}
	c.faces[image], c.reasons[image] = faces, r.Reason
	return nil
}
