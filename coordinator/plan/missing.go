package plan

import (
	"context"
	"fmt"
	"slices"

	"pupil/internal/base/plural"
	"pupil/internal/base/system"
	"pupil/internal/zoo/hub"
	"pupil/internal/zoo/pretrained"
	"pupil/internal/zoo/stock"
)

// Obtain tries again to download the student's weights and the first teacher, if a job was planned without them. It returns the name of one that is now
// in the cache, or "". A second teacher gains too little to be worth a new plan.
func Obtain(ctx context.Context, made *Result, notice func(string)) string {
	if slices.Contains(made.Missing, stock.Detector.Name) && stock.FetchDetector(ctx, detectorPatience, func() {}) == nil {
		return stock.Detector.Name
	}
	offline := false
	for _, s := range slices.Concat(stock.Students, []stock.Model{stock.SmallStudent, stock.DINOv2}, stock.ForChips) {
		if !slices.Contains(made.Missing, s.Name) {
			continue
		}
		found, err := s.Snapshot(ctx, offline)
		if err == nil {
			err = found.CheckRoom(ctx, stock.Weights, found.Space().Reserve())
		}
		if err == nil {
			_, err = stock.Open(ctx, found.URL(), s, pretrained.Lines(notice))
		}
		if offline = offline || hub.Absent(err); err == nil {
			return s.Name
		}
	}
	return ""
}

// makeRoom removes unfinished downloads if they are on the job's disk and that is nearly full.
func (c Config) makeRoom() {
	space := system.SpaceAt(c.Folder)
	client, err := hub.FromEnvironment()
	if err != nil || !space.Lacks(space.Reserve()) || !space.Shares(system.SpaceAt(client.Cache)) {
		return
	}
	if bytes := client.RemoveStopped(); bytes > 0 {
		c.Notice(fmt.Sprintf("the disk is nearly full, so %s of unfinished downloads were removed from %s", plural.Bytes(bytes), client.Cache))
	}
}
