package command

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"pupil/coordinator/run/local"
	"pupil/internal/cli/config"
	"pupil/internal/job/card"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/checkpoint"
	"pupil/storage/fileset"
)

func exportCheckpoint() *cobra.Command {
	return &cobra.Command{
		Use:   "export RUN STEP DEST",
		Short: "Verify a checkpoint and copy it out of a run",
		Long: "Export writes a checkpoint to DEST, a folder or URL, as safetensors files with a manifest. STEP can be `latest`\n" +
			"for the newest intact checkpoint.\n\n" +
			"DEST/student is a student that `worker` can load. It contains config.json and model.safetensors, the raw weights\n" +
			"with torchvision's tensor names. Both files record the digests of the job, dataset and teacher, the step, seed,\n" +
			"kernel and version, and the SHA-256 of the weights, which `worker verify` checks.",
		Example: "  coordinator checkpoints export s3://bucket/runs/one latest here/",
		Args:    config.Args(3, "a run, a step (or latest) and a destination"),
		RunE: func(cmd *cobra.Command, args []string) error {
			b, err := openPlace(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			var step int
			if args[1] == "latest" {
				m, passed, err := checkpoint.Latest(cmd.Context(), b)
				for _, f := range passed {
					fmt.Fprintf(cmd.ErrOrStderr(), "skipping the checkpoint of step %d: %s\n", f.Step, f.Reason)
				}
				if err != nil {
					return err
				}
				step = m.Step
			} else {
				steps, err := stepsOf(cmd, b, args[1:2])
				if err != nil {
					return err
				}
				step = steps[0]
			}
			to, err := openPlace(cmd.Context(), args[2])
			if err != nil {
				return err
			}
			err = fileset.Write(cmd.Context(), to, func(to storage.Bucket) error {
				if err := checkpoint.Export(cmd.Context(), b, step, to); err != nil {
					return err
				}
				_, err := local.ExportStudent(cmd.Context(), b, step, storage.Prefix(to, wire.StudentFolder))
				if errors.Is(err, local.ErrUndescribed) {
					fmt.Fprintf(cmd.ErrOrStderr(), "the checkpoint is from an older version, so it has no config.json and its weights have no provenance\n")
					return nil
				}
				return err
			})
			if err == nil {
				_, err = card.Refresh(cmd.Context(), storage.Prefix(to, wire.StudentFolder))
			}
			if err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "step %d is in %s\n", step, to.URL())
			return nil
		},
	}
}
