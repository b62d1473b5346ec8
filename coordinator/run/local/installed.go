package local

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"pupil/internal/base/system"
	"pupil/internal/cli/workercmd"
)

// WorkerBinary is the path of the worker binary: next to this one, unless told otherwise.
func WorkerBinary(given string) (string, error) { return workercmd.Find(given) }

// Example is the job file that comes with the programs: installed, in a release's archive or in a clone.
func Example() (string, error) {
	self, err := system.Executable()
	if err != nil {
		return "", fmt.Errorf("find the example: %w", err)
	}
	var tried []error
	for _, folder := range []string{"share/pupil/examples", "deploy/examples"} {
		path := filepath.Join(filepath.Dir(filepath.Dir(self)), filepath.FromSlash(folder), "demo.yaml")
		if _, err := os.Stat(path); err == nil {
			return path, nil
		} else {
			tried = append(tried, err)
		}
	}
	return "", fmt.Errorf("the example is not installed with %s: %w", self, errors.Join(tried...))
}
