package studio

import (
	"os"
	"path/filepath"
	"slices"
	"time"

	"pupil/coordinator/studio/album"
)

// This file finds an uploaded image among those of the project, whatever its name and its folder are. The album cannot, since it lags behind an upload.

// imageIndex knows the project's images by their content. It reads a file only when an upload has the same size. Project.mu guards it.
type imageIndex struct {
	until  time.Time // from when on the folder is listed again, for changes from outside
	unread map[int64][]album.File
	paths  map[album.Sum][]album.Path
	sums   map[string]album.Sum // by the files' stamps, which outlast a listing
}

// outdate is for an edit that may have moved images.
func (c *imageIndex) outdate() { c.until = time.Time{} }

// add notes an image that has arrived.
func (c *imageIndex) add(path album.Path, sum album.Sum) { c.paths[sum] = append(c.paths[sum], path) }

// copiesOf returns the images with some content. The caller holds p.mu.
func (p *Project) copiesOf(sum album.Sum, size int64) ([]album.Path, error) {
	c := &p.index
	if began := time.Now(); began.After(c.until) {
		listing, err := album.List(p.path(imagesFolder))
		if err != nil {
			return nil, err
		}
		c.unread, c.paths = map[int64][]album.File{}, map[album.Sum][]album.Path{}
		for _, f := range listing.Files {
			c.unread[f.Size] = append(c.unread[f.Size], f)
		}
		c.until = time.Now().Add(max(time.Second/2, 20*time.Since(began)))
	}
	for _, f := range c.unread[size] {
		if _, known := c.sums[f.Stamp()]; !known {
			data, err := os.ReadFile(p.imagePath(f.Path))
			if err != nil { // It is no copy then, and the album reports it.
				continue
			}
			c.sums[f.Stamp()] = album.SumOf(data)
		}
		c.add(f.Path, c.sums[f.Stamp()])
	}
	delete(c.unread, size)
	return slices.DeleteFunc(slices.Clone(c.paths[sum]), func(path album.Path) bool { return !isThere(p.imagePath(path)) }), nil
}

// imagePath is like file, for an image of a listing.
func (p *Project) imagePath(image album.Path) string {
	return p.path(imagesFolder, image.Class, filepath.FromSlash(image.Name))
}
