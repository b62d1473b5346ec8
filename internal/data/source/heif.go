package source

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/plural"
	"pupil/internal/data/heif"
	"pupil/internal/data/imagefile"
)

// convert makes a source convert HEIC and AVIF images as they are read, if this machine can. IMG_1.HEIC is packed as IMG_1.HEIC.jpg. Names are fixed
// before reading, so an image with alpha gets that name too, although it becomes a PNG.
func (s *Source) convert() {
	program := heif.Program()
	if program == "" {
		return
	}
	type key struct {
		label int
		name  string
	}
	names := map[key]bool{}
	for _, m := range s.Images {
		if filetype.PhoneName(strings.TrimSuffix(m.Name, ".jpg")) {
			names[key{m.Label, m.Name}] = true
		}
	}
	count := 0
	for i := range s.Images {
		m := &s.Images[i]
		m.Read = converted(m.Read)
		if !filetype.PhoneName(m.Name) {
			continue
		}
		count++
		if name := m.Name + ".jpg"; !names[key{m.Label, name}] {
			m.Name = name
		}
	}
	if count > 0 {
		s.Notes = append(s.Notes, fmt.Sprintf("%s %s converted to JPEG by %s, or to PNG where there is an alpha channel",
			plural.Count(count, "HEIC or AVIF image"), plural.Word(count, "is", "are"), program))
	}
}

// converted reads HEIC and AVIF images as JPEG or PNG.
func converted(read func(context.Context) ([]byte, error)) func(context.Context) ([]byte, error) {
	return func(ctx context.Context) ([]byte, error) {
		data, err := read(ctx)
		if err != nil {
			return nil, err
		}
		if data, err = heif.Convert(ctx, data); errors.Is(err, heif.ErrImage) {
			err = fmt.Errorf("%w: %w", imagefile.ErrImage, err)
		}
		return data, err
	}
}
