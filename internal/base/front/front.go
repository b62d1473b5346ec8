// Package front describes pupil, the one program that a person with one machine needs. Its commands are those of the coordinator and the worker.
package front

import "slices"

// Name is that of the program.
const Name = "pupil"

// Active reports whether the user has called this process as pupil. It is set before a command runs.
var Active bool

// Called returns the name by which the user reaches a program's commands, for a command line that they may want to copy.
func Called(program string) string {
	if Active {
		return Name
	}
	return program
}

// Find returns the command of a name, or nil.
func Find(name string) *Command {
	if at := slices.IndexFunc(Commands, func(c Command) bool { return c.Name == name }); at >= 0 {
		return &Commands[at]
	}
	return nil
}
