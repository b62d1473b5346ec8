package newjob

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"pupil/coordinator/recipe"
	"pupil/internal/ops/workercmd"
)

// ask runs a command of the worker on the job as it is, and reads its JSON. Progress may be nil.
func (m *maker) ask(ctx context.Context, r *recipe.Recipe, answer any, progress func(done, total int), args ...string) error {
	if err := m.write(r); err != nil {
		return err
	}
	var out bytes.Buffer
	args = slices.Concat(args, []string{filepath.Join(m.work, File), "--json"})
	if err := (workercmd.Command{Binary: m.WorkerBinary, Args: args, Out: &out, Progress: progress}).Run(ctx); err != nil {
		return errors.New(strings.ReplaceAll(err.Error(), m.work, m.Folder)) // the user never sees the folder that it is made in
	}
	return json.Unmarshal(out.Bytes(), answer)
}
