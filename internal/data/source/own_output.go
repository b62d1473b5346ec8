package source

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"pupil/internal/data/assisted"
)

// sheets are the overviews that Pupil draws, each with the file that marks its folder as that of a job or a run. They are not the user's images.
var sheets = map[string]string{"caught.png": "job.yaml", "labels.png": "job.yaml", "mistakes.png": "run.json", "predicted.png": "run.json"}

// isDrawn recognises these sheets, and the images of predict --explain and --draw.
func isDrawn(name string, leaves []leaf) bool {
	folder, base := path.Split(name)
	if mark, ok := sheets[base]; ok {
		for i := range leaves { // by index, since listFiles sets other fields meanwhile
			if leaves[i].path == folder+mark {
				return true
			}
		}
	}
	return strings.HasSuffix(base, ".heat.jpg") || strings.HasSuffix(base, ".predicted.jpg")
}

// guessed matches a class with its probability, as worker classify prints it.
var guessed = regexp.MustCompile(`. \d+\.\d%$`)

// SortedJournal is in each folder that pupil predict has sorted images into.
const SortedJournal = ".pupil-sorted.jsonl"

// settlePredicted marks the images of a folder that pupil predict has sorted, or none at all if the user has checked the labels. Those that a person has moved
// since stay marked, because they are just the model's mistakes.
func (s *Source) settlePredicted(o Options) {
	_, missing := os.Stat(filepath.Join(s.Place, SortedJournal))
	sorted := missing == nil && strings.HasPrefix(s.Layout, layoutFolders)
	for i, m := range s.Images {
		s.Images[i].Predicted = (m.Predicted || sorted) && (m.Label >= 0 || m.Target != "") && !o.assume.Checked
	}
}

// markAssisted marks the labels that were given beside a guess, if the place is a studio's. The images must still have the bytes of their files.
func (s *Source) markAssisted(ctx context.Context, place string) error {
	record, err := assisted.Of(place)
	if err != nil {
		return fmt.Errorf("read which labels were guessed: %w", err)
	}
	for i, m := range s.Images {
		if len(record) == 0 || m.Label < 0 && m.Target == "" {
			continue
		}
		if data, err := m.Read(ctx); err == nil { // else its next reader reports it
			sum := sha256.Sum256(data)
			s.Images[i].Predicted = m.Predicted || record.Has(hex.EncodeToString(sum[:8]))
		}
	}
	return ctx.Err()
}
