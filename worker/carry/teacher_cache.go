package carry

import (
	"fmt"
	"math"

	"pupil/internal/base/version"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/kernel"
	"pupil/internal/net/graph"
	"pupil/storage/diskcache"
	"pupil/worker/teachercache"
)

// TeacherCache returns the part of a cache that belongs to this job's teacher and its views, or nil without a cache or a
// teacher. Views that come back are in ImageCache.
func TeacherCache(j *setup.Job, disk *diskcache.Cache) (*teachercache.Cache, error) {
	if disk == nil || !j.Live() || j.Spec.Views.Repeat > 0 {
		return nil, nil
	}
	id, shape, err := taught(j)
	if err != nil {
		return nil, err
	}
	if j.Refit.Count > 0 { // a step's images then depend on the job's length
		id.Dataset += fmt.Sprint(" refit from ", j.Refit.From)
	}
	return teachercache.New(disk, id, shape)
}

// ImageCache returns what keeps the teacher's outputs for views that come back, or nil when they do not. Without a cache it has one of its own.
// If they do not fit, Notes says so.
func ImageCache(j *setup.Job, disk *diskcache.Cache) (*teachercache.Images, error) {
	if !j.Live() || j.Spec.Views.Repeat == 0 {
		return nil, nil
	}
	id, shape, err := taught(j)
	if err != nil {
		return nil, err
	}
	c, err := teachercache.NewImages(disk, id, shape)
	if err != nil {
		return nil, err
	}
	views := j.Data.Count() * j.Spec.Views.Repeat
	if need, have := c.Room(views); need > have && j.Steps*j.Spec.Batch > views {
		const margin = 1.2 // a cache's capacity is less than its limit
		j.Notes = append(j.Notes, fmt.Sprintf("views.repeat: the teacher's cache has room for %d%% of its outputs, so the rest are recomputed each time; "+
			"to keep all, give --teacher-cache FOLDER --teacher-cache-size %.0fGB", 100*have/need, math.Ceil(margin*float64(need)/1e9)))
	}
	return c, nil
}

func taught(j *setup.Job) (teachercache.Identity, teachercache.Shape, error) {
	executable, err := version.Executable()
	if err != nil {
		return teachercache.Identity{}, teachercache.Shape{}, fmt.Errorf("teacher cache: compute this program's digest, which the cache requires: %w", err)
	}
	o, freeze, grid, width := j.Order, j.TeacherFreeze(), 0, j.Teacher.Features()
	if j.Spec.Uses(job.FeaturesMap) {
		grid, width = j.Student.Grid(), j.Teacher.Width(graph.FeatureMap)
	}
	return teachercache.Identity{
		Teacher: j.TeacherDigest, Direct: freeze.Direct, Int8: freeze.Int8, Quantized: freeze.Quantized, Coarse: freeze.Coarse, Grid: grid,
		Dataset: j.Refit.Digest(j.Data.Digest()), Broken: j.Spec.Dataset.Broken,
		Channels: j.Channels(), Background: j.Views.Background(), View: j.Views.Teacher().Config(),
		Mix: j.Spec.Views.Mix, Seed: o.Seed, Batch: o.Batch, Lanes: o.Lanes, Chunk: o.Chunk, Kernel: kernel.Class(), Executable: executable,
	}, teachercache.Shape{Images: o.Batch / o.Lanes, Pooled: max(grid*grid, 1) * width, Logits: j.TeacherConfig.Outputs}, nil
}
