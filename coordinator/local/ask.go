package local

import (
	"context"
	"errors"

	"pupil/internal/ops/workercmd"
)

// Refusal asks a worker whether it would take a job whose data and weights can be reached from here, as training begins with it: "" is yes, else
// it says what does not fit. The networks and their widths are known to the worker alone.
func Refusal(ctx context.Context, binary, jobFile string, overrides []string) (string, error) {
	args := []string{"inspect", jobFile, "--json"}
	for _, o := range overrides {
		args = append(args, "--set", o)
	}
	err := workercmd.Command{Binary: binary, Args: args}.Run(ctx)
	if refusal, ok := errors.AsType[*workercmd.Refusal](err); ok {
		return refusal.Message, nil
	}
	return "", err
}
