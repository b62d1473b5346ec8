package pack

import (
	"context"
	"slices"
	"sync"

	"pupil/internal/data/dataset"
	"pupil/internal/data/imagefile"
	"pupil/internal/learn/facecrop"
)

// cutFaces is dataset.Packing.Cut for a job with pack.faces.
func (p *Packer) cutFaces(ctx context.Context, images []dataset.Image, done func()) (_ []dataset.Image, refused []imagefile.Refusal, _ error) {
	var mu sync.Mutex
	faces, reasons := make([][]dataset.Image, len(images)), make([]string, len(images))
	err := p.cropper.Crop(ctx, images, p.threads+1, func(i int, r facecrop.Result) error { // one more, since each also waits for its file
		mu.Lock()
		defer mu.Unlock()
		faces[i], reasons[i] = r.Images(images[i]), r.Reason
		done()
		return nil
	})
	for i, reason := range reasons {
		if reason != "" {
			refused = append(refused, imagefile.Refusal{Origin: images[i].Origin, Reason: reason})
		}
	}
	return slices.Concat(faces...), refused, err
}
