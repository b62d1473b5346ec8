package newjob

import (
	"context"
	"fmt"
	"os"
	"sync"
	"time"

	"pupil/internal/learn/facecrop"
	"pupil/storage/dataset"
)

// FaceRound is some images in which a cluster's workers are to find the faces.
type FaceRound struct {
	Cropper  *facecrop.Cropper
	Images   []dataset.Image
	Bytes    int64  // the round ends with the image that reaches this many
	Folder   string // for temporary files
	Progress func(done int)
	Take     func(i int, r facecrop.Result) error
}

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

// find finds the faces of all images. A cluster does that in rounds, which bound the space that the photographs take there, for as long as it is quicker
// than this machine. Behind a slow link it may not be, so the first round is small.
func (c *crops) find(ctx context.Context, m *maker) error {
	const firstRound, laterRounds = 256 << 20, 2 << 30
	c.faces, c.reasons = make([][]dataset.Image, len(c.images)), make([]string, len(c.images))
	var here time.Duration // for an image
	for next, bytes := 0, int64(firstRound); m.FindFaces != nil && next < len(c.images); bytes = laterRounds {
		began := host.now()
		n, err := m.FindFaces(ctx, FaceRound{
			Cropper: c.cropper, Images: c.images[next:], Bytes: bytes, Folder: m.work, Progress: func(done int) { c.report(next + done) },
			Take: func(i int, r facecrop.Result) error { return c.keep(next+i, r) },
		})
		if err != nil {
			if ctx.Err() == nil {
				m.Notice(fmt.Sprintf("warning: this machine finds the faces, because the cluster cannot: %v", err))
			}
			break
		}
		there := host.now().Sub(began) / time.Duration(n)
		if next += n; bytes == firstRound && next < len(c.images) {
			began, n = host.now(), min(4*host.cores, len(c.images)-next)
			if err := c.findHere(ctx, next+n); err != nil {
				return err
			}
			here, next = host.now().Sub(began)/time.Duration(n), next+n
		}
		if here < there && next < len(c.images) {
			m.Notice("this machine finds the other faces, which is quicker than sending the photographs to the cluster")
			break
		}
	}
	return c.findHere(ctx, len(c.images))
}

// findHere finds the faces of the images before end that have no result yet.
func (c *crops) findHere(ctx context.Context, end int) error {
	var numbers []int
	var images []dataset.Image
	for i, image := range c.images[:end] {
		if c.faces[i] == nil && c.reasons[i] == "" {
			numbers, images = append(numbers, i), append(images, image)
		}
	}
	c.report(end - len(images))
	return c.cropper.Crop(ctx, images, host.cores, func(i int, r facecrop.Result) error {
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
