package setup

import (
	"context"
	"fmt"

	"pupil/internal/job/wire"
	"pupil/internal/net/graph"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/weights"
	"pupil/storage/safetensors"
)

// startAfresh gives a state with random weights those of student.origin.
func (j *Job) startAfresh(ctx context.Context, s *graph.State) error {
	o, err := j.weightsOptions(ctx, j.Spec.Student.InitSHA256, wire.InitFolder)
	if err != nil {
		return err
	}
	old, err := lookup.Locate(ctx, j.Spec.Student.Init, o)
	if err != nil {
		return err
	}
	origin, err := weights.ReadOrigin(ctx, old.Folder)
	if err != nil {
		return fmt.Errorf("read %s beside student.init: %w; to start from student.init itself, remove this key", weights.OriginFile, err)
	}
	if digest, err := safetensors.Digest(origin.File()); err != nil {
		return err
	} else if digest != j.Spec.Student.Origin {
		return fmt.Errorf("%s beside student.init has the checksum %s, so it is not that of this job", weights.OriginFile, digest)
	}
	if len(origin.Tensors) == 0 {
		return nil
	}
	j.silenceHeads(s)
	_, err = j.Student.Start(s, &safetensors.File{Tensors: origin.TensorsFor(j.Student.Epsilon())})
	return err
}
