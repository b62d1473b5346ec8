package command

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"pupil/internal/base/plain"
	"pupil/internal/cli/config"
	"pupil/internal/job/shipping"
	"pupil/internal/model"
	"pupil/internal/model/inference"
)

func shipCommand() *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "ship MODEL NAME",
		Short: "Give the model that is in use a lasting name, or go back to the one before",
		Long: "Ship makes NAME a symbolic link to the folder MODEL, which it neither copies nor changes. Every command takes NAME\n" +
			"for that model. A running `pupil serve NAME` switches to it without losing a request, and `pupil update NAME`\n" +
			"continues it. NAME" + shipping.Previous + " leads to the model that was shipped before.\n\n" +
			"Ship checks that the model opens, but not that it is good: `pupil eval --against` does that.",
		Example: "  pupil ship flowers live\n" +
			"  pupil eval flowers-2 --against live --test new-photos/ && pupil ship flowers-2 live\n" +
			"  pupil ship live.previous live",
		Args: config.Args(2, "a model's folder, and the name that it is to be used by"),
		RunE: func(cmd *cobra.Command, args []string) error {
			m, err := openStudent(cmd, args[0])
			if err != nil {
				return err
			}
			if _, err := console(cmd).OpenPredictor(cmd.Context(), m, inference.Choice{}); err != nil && !errors.Is(err, model.ErrNoClassifier) {
				return err
			}
			s, err := shipping.Ship(args[0], args[1])
			if err != nil {
				return err
			} else if asJSON {
				return json.NewEncoder(cmd.OutOrStdout()).Encode(s)
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), plain.Text(s.Text()))
			return err
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the result as JSON")
	return cmd
}
