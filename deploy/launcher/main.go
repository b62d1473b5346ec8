// Launcher stands in for the links coordinator and worker where a package cannot hold links, as in a zip file or a wheel. It starts the pupil in its own
// folder under its own name.
package main

import (
	"fmt"
	"os"
	"path/filepath"

	"pupil/internal/base/front"
	"pupil/internal/base/system"
)

func main() {
	self, err := system.Executable()
	if err == nil {
		err = become(filepath.Join(filepath.Dir(self), front.Name+system.ProgramEnding), append([]string{self}, os.Args[1:]...))
	}
	fmt.Fprintf(os.Stderr, "start %s: %v; keep pupil, coordinator and worker in one folder\n", front.Name, err)
	os.Exit(1)
}
