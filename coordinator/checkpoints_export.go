package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"pupil/coordinator/local"
	"pupil/coordinator/wire"
	"pupil/internal/config"
	"pupil/internal/fileset"
	"pupil/storage"
	"pupil/storage/checkpoint"
)

func exportCheckpoint() *cobra.Command {
	return &cobra.Command{
		Use:   "export RUN STEP DEST",
		Short: "Copy a checkpoint, verified, out of a run",
		Long: "Export writes the parts of a checkpoint as safetensors files into DEST, a folder or a URL, with its manifest. STEP can be\n" +
			"`latest`: the newest whole one. The folder student in it is one that `worker` takes: model.safetensors, the raw weights by\n" +
			"torchvision's names, and config.json, both with what made them: digests of job, dataset and teacher, step, seed, kernel,\n" +
			"version, and the weights' SHA-256, which `worker verify` checks.",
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
					fmt.Fprintf(cmd.ErrOrStderr(), "checkpoint of step %d is passed over: %s\n", f.Step, f.Reason)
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
					fmt.Fprintf(cmd.ErrOrStderr(), "the checkpoint is of an older version: there is no config.json, and the weights do not say what made them\n")
					return nil
				}
				return err
			})
			if err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "step %d is in %s\n", step, to.URL())
			return nil
		},
	}
}
