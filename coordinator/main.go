// Coordinator submits jobs, assigns lanes to workers, and keeps each job's state.
package main

import (
	"os"

	"pupil/coordinator/command"
)

func main() { os.Exit(command.Program().Main()) }
