package newjob

import (
	"context"
	"crypto/sha256"
	"fmt"

	"pupil/internal/data/npy"
	"pupil/storage/dataset"
)

// Listing returns a digest of the names, labels and stamps of the images that Make would read, and of a file of their features. It decodes no image.
func Listing(ctx context.Context, c Config) (string, error) {
	c.Notice = func(string) {}
	m := &maker{Config: c, result: &Result{}}
	defer m.inputs.close()
	if c.Update != nil {
		err := m.findParent(ctx)
		if err == nil {
			_, _, err = m.openUpdate(ctx)
		}
		return m.result.Listing, err
	}
	if c.Faces {
		_, err := m.openFaces(ctx)
		return m.result.Listing, err
	}
	_, err := m.openLabelled(ctx)
	if err == nil && c.Unlabelled != "" {
		_, err = m.openUnlabelled(ctx)
	}
	if err == nil && npy.Named(c.Teacher) {
		if err = m.openFile(ctx); err == nil {
			m.listFile()
		}
	}
	return m.result.Listing, err
}

// list adds a source to the result's Listing.
func (m *maker) list(s *dataset.Source) {
	h := sha256.New()
	fmt.Fprintf(h, "%s %q %q\n", m.result.Listing, s.Split, s.Classes)
	for _, image := range s.Images {
		fmt.Fprintf(h, "%q %d %q %q\n", image.Name, image.Label, image.Target, image.Stamp)
	}
	m.result.Listing = fmt.Sprintf("%x", h.Sum(nil))
}
