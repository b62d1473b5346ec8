package main

import (
	"image"
	"slices"
	"testing"

	"pupil/internal/data/target"
	"pupil/internal/task/boxes"
)

// The regions are those that Frigate's get_cluster_candidates and get_cluster_region return for the same boxes.
func TestRegionsAreFrigates(t *testing.T) {
	objects := []target.Rect{{100, 100, 200, 220}, {1200, 20, 1230, 50}, {250, 150, 380, 300}, {300, 200, 1100, 900}, {150, 400, 170, 420}}
	want := []image.Rectangle{image.Rect(52, 12, 428, 388), image.Rect(960, 0, 1280, 320), image.Rect(160, 0, 1240, 1080), image.Rect(0, 250, 320, 570)}
	if got := newCutter(image.Pt(1280, 960), 416).regions(objects, aroundTracked); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestFrigateSuppressesNeighboursFarFromTheCorner(t *testing.T) {
	pair := func(x, y float64) []boxes.Found {
		return []boxes.Found{{Box: target.Rect{x, y, x + 0.1, y + 0.1}}, {Class: 1, Box: target.Rect{x + 0.1, y, x + 0.2, y + 0.1}}}
	}
	if near, far := filtered(pair(0, 0)), filtered(pair(0.7, 0.7)); len(near) != 2 || len(far) != 1 {
		t.Errorf("of two boxes side by side, %d and %d stay", len(near), len(far))
	}
}
