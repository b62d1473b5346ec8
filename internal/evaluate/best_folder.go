package evaluate

import (
	"context"
	"errors"
	"runtime/debug"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/job"
	"pupil/internal/job/card"
	"pupil/internal/job/learned"
	"pupil/internal/job/runfile"
	"pupil/internal/job/wire"
	"pupil/internal/learn/cascade"
	"pupil/internal/learn/confidence"
	"pupil/internal/learn/drift"
	"pupil/internal/model"
	"pupil/internal/net/nn"
	"pupil/internal/task"
	"pupil/internal/zoo/origin"
	"pupil/storage"
	"pupil/storage/location"
)

// deliver replaces the model in the run's wire.BestFolder. Its config.json goes first and comes last, so a cascade never opens as its student alone.
func (c *contest) deliver(ctx context.Context) (err error) {
	var h *model.Head
	if !job.OfStudent(c.choice.Chosen) {
		if h, err = c.finalHead(ctx); err != nil {
			return err
		}
	}
	to := storage.Prefix(c.Run, wire.BestFolder)
	listed, err := c.final.Folder.List(ctx, "")
	if err != nil {
		return err
	}
	var files []string
	for _, o := range listed {
		if o.Key != nn.ConfigFile && o.Key != card.File && runfile.Is(wire.StudentFolder+"/"+o.Key) {
			files = append(files, o.Key)
		}
	}
	behind := cascade.TeacherFolder + "/"
	earlier := []string{nn.ConfigFile, cascade.File, cascade.QuickFile, cascade.VariantFile, drift.File, model.HeadFile, origin.File}
	for _, name := range slices.Concat(earlier, []string{behind + nn.ConfigFile, behind + nn.WeightsFile, behind + model.HeadFile, behind + origin.File}, files) {
		if err := to.Delete(ctx, name); err != nil && !errors.Is(err, storage.ErrNotFound) {
			return err
		}
	}
	if c.choice.Folder, err = location.Below(c.Place, wire.BestFolder); err != nil {
		return err
	}
	if c.choice.Chosen == job.BestTeacher {
		r, err := c.writeTeacher(ctx, to, h)
		if err != nil {
			return err
		}
		return c.keepTeacherSites(ctx, &model.Model{Folder: to, Digest: r.Teacher}, h)
	}
	for _, name := range files {
		if err := c.final.CopyFile(ctx, to, name); err != nil {
			return err
		}
	}
	if c.choice.Chosen == job.BestCascade {
		if err := c.writeCascade(ctx, to, h); err != nil {
			return err
		}
	}
	if threshold, staged := c.thresholds[c.choice.Chosen]; staged {
		if err := c.saveQuick(ctx, to, threshold); err != nil {
			return err
		}
	}
	variants := map[string]cascade.Variant{job.BestQuicker: {Version: cascade.Version, Model: cascade.Quicker}, job.BestInt8: c.final.Int8Variant()}
	if v, ok := variants[c.choice.Chosen]; ok {
		if err := c.final.In(to).WriteStored(ctx, cascade.VariantFile, v); err != nil {
			return err
		}
	}
	return c.final.CopyFile(ctx, to, nn.ConfigFile)
}

// deliveredConfig is that of the teacher as a run delivers it. A transformer stays in int8 if the job has run it that way, since the planner has then found
// that int8 hardly changes its features, and the head was fitted to those.
func deliveredConfig(teacher *model.Model) nn.ModelConfig {
	config := teacher.Config
	config.Int8 = teacher.Int8 && config.Transformer.Depth > 0
	return config
}

// writeTeacher saves the teacher's network as the job has prepared its images, and a head. It returns their digests in a cascade's record.
func (c *contest) writeTeacher(ctx context.Context, to storage.Bucket, h *model.Head) (r cascade.Record, err error) {
	sources, err := learned.OriginOfTeacher(ctx, c.Run, c.job.Spec)
	if err == nil {
		err = sources.Write(ctx, to, nn.WeightsFile)
	}
	if err != nil {
		return r, err
	}
	metadata := map[string]string{}
	if sources.Put(metadata); c.job.TeacherLicence != "" {
		metadata["license"] = c.job.TeacherLicence
	}
	debug.FreeOSMemory() // saving and loading each take two copies of the weights
	if err := nn.SaveFolder(ctx, to, c.teacher.Network, c.teacher.State, deliveredConfig(c.teacher), metadata); err != nil {
		return r, err
	}
	debug.FreeOSMemory()
	saved, err := model.Load(ctx, to)
	if err != nil {
		return r, err
	}
	h.Student = saved.Digest
	if err := h.Save(ctx, to, model.HeadFile); err != nil {
		return r, err
	}
	if h, err = model.LoadHead(ctx, to, model.HeadFile, saved); err != nil {
		return r, err
	}
	return cascade.Record{Teacher: saved.Digest, Head: h.Digest}, nil
}

// writeCascade adds the teacher to the copy of the student. The record of how far its answers can be trusted becomes that of the cascade's answers.
func (c *contest) writeCascade(ctx context.Context, to storage.Bucket, h *model.Head) error {
	const mostGaps = 1000
	r, err := c.writeTeacher(ctx, storage.Prefix(to, cascade.TeacherFolder), h)
	if err != nil {
		return err
	}
	r.Version, r.Student, r.Source = cascade.Version, c.final.Digest, c.job.Spec.Teacher.SHA256
	if deliveredConfig(c.teacher).Int8 { // An update knows its teacher by the weights from before they were rounded.
		if r.Original, err = model.Identify(r.Source, c.teacher); err != nil {
			return err
		}
	}
	gaps := c.options.Curve.Gaps
	r.Threshold, r.Gaps = c.options.Threshold(), subset.Pick(gaps, subset.Spread(subset.All(len(gaps)), mostGaps))
	copied := c.final.In(to)
	record, err := c.cascadeConfidence(ctx, r.Threshold)
	if err == nil && record != nil {
		err = copied.SaveConfidence(ctx, record)
	}
	if err != nil {
		return err
	}
	return copied.WriteStored(ctx, cascade.File, r)
}

// cascadeConfidence records the cascade's answers for the held-out images. It returns nil if too few have labels.
func (c *contest) cascadeConfidence(ctx context.Context, threshold float64) (*confidence.Record, error) {
	if c.test == nil {
		return nil, nil
	}
	held, err := c.teacherFeatures(ctx, c.test)
	if err != nil {
		return nil, err
	}
	teacher := *c.head
	if teacher.Confidence, err = teacher.FitFeatures(held, c.classes); err != nil {
		return nil, err
	}
	student := &model.Classifier{Classes: c.classes, Confidence: c.own}
	var all []model.LabelledLogits
	for _, p := range c.held {
		x := model.LabelledLogits{Logits: student.RawLogits(nil, p.Logits), Truth: task.Truth{Class: c.classes[p.Label], Group: c.groups[p.Sum]}}
		x.Teacher, x.Passed = teacher.Logits(p.Result.Teacher.Pooled, nil), p.Gap < threshold
		all = append(all, x)
	}
	return student.FitConfidence(all)
}
