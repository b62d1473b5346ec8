package source

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"pupil/internal/base/plural"
	"pupil/internal/base/system"
	"pupil/internal/data/framename"
	"pupil/internal/data/video"
)

// footage keeps the frames of clips in one temporary file.
type footage struct {
	file *system.Scratch

	mu     sync.Mutex
	size   int64
	frames map[*Clip][]Image
	faults map[*Clip]error
}

// extractFrames replaces the clips among the parts' images by their frames. The first part owns these, and gets the notes.
func extractFrames(ctx context.Context, parts []*Source, o Options) error {
	var clips []Image
	for _, s := range parts {
		clips = append(clips, slices.DeleteFunc(slices.Clone(s.Images), func(m Image) bool { return m.clip == nil })...)
	}
	if len(clips) == 0 {
		return nil
	}
	file, err := system.NewScratch("pupil-frames-*")
	if err != nil {
		return err
	}
	f := &footage{file: file, frames: map[*Clip][]Image{}, faults: map[*Clip]error{}}
	if err := f.run(ctx, clips, o.Progress); err != nil {
		return errors.Join(err, file.Close())
	}
	for _, s := range parts {
		var images []Image
		for _, m := range s.Images {
			if m.clip == nil {
				images = append(images, m)
			}
			images = append(images, f.frames[m.clip]...)
		}
		s.Images = images
	}
	if len(parts[0].Images) == 0 {
		return errors.Join(errors.New(strings.Join(f.notes(clips), "\n")), file.Close())
	}
	parts[0].frames, parts[0].Notes = file, append(parts[0].Notes, f.notes(clips)...)
	return nil
}

func (f *footage) run(ctx context.Context, clips []Image, progress func(done, total int)) error {
	if progress == nil {
		progress = func(int, int) {}
	}
	progress(0, len(clips))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(system.Threads())
	for _, m := range clips {
		group.Go(func() error {
			var stills []video.Still
			err := m.clip.WithFile(ctx, func(file string) (err error) {
				stills, err = video.Sample(ctx, file)
				return err
			})
			if err != nil && !errors.Is(err, video.ErrUnreadable) && !errors.Is(err, video.ErrDamaged) {
				return fmt.Errorf("%s: %w", m.clip.Path, err)
			}
			f.mu.Lock()
			defer f.mu.Unlock()
			f.faults[m.clip] = err
			progress(len(f.faults), len(clips))
			return f.keep(m, stills)
		})
	}
	return group.Wait()
}

// keep stores a clip's frames, as images with its label.
func (f *footage) keep(clip Image, stills []video.Still) error {
	for _, still := range stills {
		if _, err := f.file.Write(still.JPEG); err != nil {
			return fmt.Errorf("store frames in %s (set TMPDIR to use another folder): %w", os.TempDir(), err)
		}
		m, file, offset, size := clip, f.file, f.size, int64(len(still.JPEG))
		m.Name, m.Origin = framename.Of(m.Name, still.Time), framename.Of(m.Origin, still.Time)
		if m.path != "" {
			m.path = framename.Of(m.path, still.Time)
		}
		m.Stamp, m.size, m.clip = fmt.Sprint(size, crc32.ChecksumIEEE(still.JPEG)), size, nil
		m.Read = func(context.Context) ([]byte, error) {
			data := make([]byte, size)
			_, err := file.ReadAt(data, offset)
			return data, err
		}
		f.size, f.frames[clip.clip] = f.size+size, append(f.frames[clip.clip], m)
	}
	return nil
}

// notes say what became of the clips.
func (f *footage) notes(clips []Image) (notes []string) {
	const most = 10 // faults that are named
	var long []string
	total := 0
	for _, m := range clips {
		n := len(f.frames[m.clip])
		if total += n; n == video.MaxStills {
			long = append(long, m.clip.Path)
		}
		if fault := f.faults[m.clip]; n == 0 {
			notes = append(notes, fmt.Sprintf("left out: %s: %v", m.clip.Path, fault))
		} else if fault != nil {
			notes = append(notes, fmt.Sprintf("%s gave %s, but %v", m.clip.Path, plural.Count(n, "frame"), fault))
		}
	}
	if len(notes) > most {
		notes = append(notes[:most], fmt.Sprintf("%d clips in all are damaged or cannot be read", len(notes)))
	}
	if total > 0 {
		notes = append(notes, fmt.Sprintf("%s gave %s: up to %d a second, without near copies",
			plural.Count(len(f.frames), "clip"), plural.Count(total, "frame"), video.Rate))
	}
	if len(long) > 0 {
		notes = append(notes, fmt.Sprintf("a clip gives at most %d frames, spread over its length; for more, cut up %s", video.MaxStills, some(long)))
	}
	return notes
}
