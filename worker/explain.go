package main

import (
	"context"
	"fmt"
	"path"
	"path/filepath"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/storage"
	"pupil/storage/location"
	"pupil/worker/student"
)

// explained is a heat map with the file that shows it.
type explained struct {
	File string `json:"file"`
	*student.Explanation
}

// heatMaps is the folder of --explain.
type heatMaps struct {
	place  string // as the user named it
	folder storage.Bucket
	taken  map[string]int // how often a name has been asked for, in lower case, since some file systems ignore case
}

// openHeatMaps makes the stream explain its answers. Without --explain it returns nil.
func (c *classification) openHeatMaps(cmd *cobra.Command, m *student.Model, classifier *student.Classifier) (_ *heatMaps, err error) {
	if c.explain == "" {
		return nil, nil
	}
	if c.explainer, err = m.Explainer(classifier); err != nil {
		return nil, config.Usagef("--explain: %w", err)
	}
	folder, err := openBucket(cmd, c.explain)
	return &heatMaps{c.explain, folder, map[string]int{}}, err
}

// write stores a result's overlay. Without a folder it returns nil.
func (h *heatMaps) write(ctx context.Context, r student.Result) (*explained, error) {
	if h == nil {
		return nil, nil
	}
	name := h.name(r.Name)
	if err := storage.WriteAll(ctx, h.folder, name, r.Overlay); err != nil {
		return nil, fmt.Errorf("write the heat map of %s: %w", r.Name, err)
	}
	if strings.Contains(h.place, "://") {
		file, err := location.Join(h.place, name)
		return &explained{location.Redact(file), r.Explanation}, err
	}
	return &explained{filepath.Join(h.place, name), r.Explanation}, nil
}

// name is NAME.heat.jpg for an image, and NAME.2.heat.jpg for the second one of that name. NAME is safe on any system, and has no dot.
func (h *heatMaps) name(image string) string {
	base := path.Base(filepath.ToSlash(image))
	stem := strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.Letter, unicode.Mark, unicode.Number) || r == '-' || r == ' ' {
			return r
		}
		return '_'
	}, fmt.Sprintf("%.50s", strings.TrimSuffix(base, path.Ext(base))))
	if stem == "" || stem == "-" {
		stem = "image"
	}
	key := strings.ToLower(stem)
	if h.taken[key]++; h.taken[key] > 1 {
		return fmt.Sprintf("%s.%d.heat.jpg", stem, h.taken[key])
	}
	return stem + ".heat.jpg"
}
