package learned

import (
	"cmp"
	"fmt"
	"path/filepath"

	"pupil/internal/base/front"
	"pupil/internal/base/system"
	"pupil/internal/job/wire"
	"pupil/internal/model/inference"
)

// UpdateCommand returns the command that teaches a folder's images to a model's student. It has placeholders for the folder "", and for the job of a model
// that has left its run.
func UpdateCommand(model, flag, folder string) string {
	job := "JOB"
	for _, run := range []string{filepath.Join(model, ".."), model} {
		if inference.IsFolder(model) && inference.IsFolder(filepath.Join(run, wire.StudentFolder)) {
			job = system.Quote(run)
		}
	}
	return fmt.Sprintf("%s update %s %s %s", front.Called(front.Coordinator), job, flag, system.Quote(cmp.Or(folder, "DIR")))
}

// SiteWarning says that a model has been given images from another site, some of which are in a folder; "": that is not known.
func SiteWarning(model, folder string) string {
	return "these images seem to be from another site than the training images, so many answers may be wrong, even confident ones; " +
		"to adapt the student: " + UpdateCommand(model, "--site", folder)
}
