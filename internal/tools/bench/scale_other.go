//go:build !linux

package main

import (
	"context"
	"errors"

	"github.com/spf13/cobra"
)

func scaleOutCommand() *cobra.Command {
	return forEach("scale-out JOB.yaml", "Compare Pupil with PyTorch's DDP on emulated machines (needs Linux)", func(context.Context, string) error {
		return errors.New("this benchmark needs Linux")
	})
}
