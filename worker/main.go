// Worker runs a job's lanes: it evaluates the teacher, trains the student, and exchanges gradients with the other workers.
package main

import (
	"os"

	"pupil/worker/command"
)

func main() { os.Exit(command.Program().Main()) }
