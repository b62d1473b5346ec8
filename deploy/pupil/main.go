// Pupil is the program for one machine, with the everyday commands of the coordinator and the worker. It is also those two programs, whenever it is started
// under their names, so a release holds their code only once.
package main

import (
	"os"
	"path/filepath"
	"strings"

	coordinator "pupil/coordinator/command"
	"pupil/internal/base/front"
	"pupil/internal/base/system"
	"pupil/internal/cli/config"
	worker "pupil/worker/command"
)

func main() {
	self, _ := system.Executable() // Without it, the name on the command line decides alone.
	switch names := filepath.Base(os.Args[0]) + " " + filepath.Base(self); {
	case strings.Contains(names, front.Worker):
		os.Exit(worker.Program().Main())
	case strings.Contains(names, front.Coordinator):
		os.Exit(coordinator.Program().Main())
	}
	os.Exit(config.Front(coordinator.Program(), worker.Program()))
}
