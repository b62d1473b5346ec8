package plan

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"

	"pupil/internal/base/disk"
	"pupil/internal/base/schema"
	"pupil/internal/data/dataset"
	"pupil/internal/zoo/weights"
)

// This file lets an old class keep its weights, its images and its row of the comparison under a new name.

// followRenames finds the old classes whose images are given under a new name, unless the caller has said which these are. A teacher that knows the
// classes only by their names would take a new name for another class.
func (v *surveyor) followRenames(ctx context.Context, parts dataset.Parts) (err error) {
	p := v.update.parent
	if v.Update.Renamed == nil && v.given.prompt == "" {
		if p.Renamed, err = p.FindRenamed(ctx, parts); err != nil {
			return fmt.Errorf("read the old images: %w", err)
		}
	}
	if len(p.Renamed) > 0 {
		v.update.changes.Renamed = maps.Clone(p.Renamed)
	}
	return nil
}

// renameInStart gives the job's copy of the old student the new names, by which a run matches the classes.
func (v *surveyor) renameInStart() error {
	p := v.update.parent
	if len(p.Renamed) == 0 {
		return nil
	}
	file := v.work.path(path.Join(startFolder, weights.ConfigFile))
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var config map[string]json.RawMessage
	if err := schema.One(data, &config); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	v.start.Classes = p.Names(v.start.Classes)
	if config["classes"], err = json.Marshal(v.start.Classes); err != nil {
		return err
	}
	if data, err = json.MarshalIndent(config, "", "  "); err != nil {
		return err
	}
	return disk.Write(file, 0o644, disk.Bytes(data))
}
