package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pupil/internal/base/front"
)

// Commands lists the commands of both programs, so that each can point to the other. The programs' tests keep it complete.
var Commands = map[string][]string{
	"coordinator": strings.Fields(`train update studio check init run validate views data checkpoints cache login submit download extract list status watch
		top priority cancel delete serve invite broker members storage certs tokens events logs diagnose audit chaos`),
	"worker": strings.Fields(`predict export serve eval ship classify extract fit-head calibrate enroll identify gallery inspect verify views preview join bench`),
}

// elsewhere returns the name of another program that has a command which this one lacks, or else "".
func elsewhere(root *cobra.Command, command string) string {
	for _, other := range []string{front.Coordinator, front.Worker} {
		known := Commands[root.CommandPath()] != nil || root.CommandPath() == front.Name
		if known && other != root.Name() && child(root, command) == nil && slices.Contains(Commands[other], command) {
			return other
		}
	}
	return ""
}

// namesakes describe the other program's command of the same name.
var namesakes = map[string]string{
	"coordinator serve":   "to serve a model's predictions, run worker serve",
	"coordinator extract": "to extract features on this machine, run worker extract",
	"worker serve":        "to start a cluster, run coordinator serve",
	"worker extract":      "to extract features on a cluster, run coordinator extract",
	"pupil serve":         "to start a cluster, run coordinator serve",
}

// withNamesake adds to an error about flags or arguments that they may be meant for the other program.
func withNamesake(cmd *cobra.Command, err error) error {
	if hint := namesakes[cmd.CommandPath()]; hint != "" && err != nil {
		return fmt.Errorf("%w (%s)", err, hint)
	}
	return err
}
