//go:build journeys

package testcluster_test

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestJourneyInTheStudio labels a heap of images in Chromium as the page suggests, trains, and asks the exported page about new images.
func TestJourneyInTheStudio(t *testing.T) {
	j := newJourney(t)
	classes := []string{"Bag", "Dress", "Sneaker", "Trouser"}
	truth, later := j.heap("heap", articles(t, "train", 30, classes...)), j.heap("new", articles(t, "test", 10, classes...))
	makeProject(t, j.path("project"), map[string]any{"minutes": 600, "overrides": map[string]string{"epochs": "8"}})
	_, url := startStudioIn(t, j.environment, j.path("project"))
	page := startBrowser(t)

	var played struct {
		Actions  int
		Accuracy float64
	}
	page.step(map[string]any{"step": "play", "url": url, "pictures": j.path("heap"), "truth": truth}, &played)
	if played.Actions > 100 {
		t.Errorf("labelling took %d clicks and keys", played.Actions)
	}
	j.reaches("the accuracy of the teacher's guesses", played.Accuracy, 0.85)

	var saved string
	page.step(map[string]any{"step": "deliver"}, &saved)
	exported, right := filepath.Join(unzipped(t, saved), "student", "index.html"), 0
	for _, name := range slices.Sorted(maps.Keys(later)) {
		var alone struct{ Says string }
		if page.step(map[string]any{"step": "alone", "file": exported, "picture": j.path("new/" + name)}, &alone); strings.Contains(alone.Says, later[name]) {
			right++
		}
	}
	j.reaches("the accuracy of the exported page", float64(right)/float64(len(later)), 0.8)
	page.close()
}
