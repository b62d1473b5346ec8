package source

import (
	"path"
	"regexp"
	"strings"
)

// sheets are the overviews that Pupil draws, each with the file that marks its folder as that of a job or a run. They are not the user's images.
var sheets = map[string]string{"caught.png": "job.yaml", "labels.png": "job.yaml", "mistakes.png": "run.json", "predicted.png": "run.json"}

// isDrawn recognises these sheets, and the images of predict --explain and --draw.
func isDrawn(name string, leaves []leaf) bool {
	folder, base := path.Split(name)
	if mark, ok := sheets[base]; ok {
		for i := range leaves { // by index, since listFiles sets other fields meanwhile
			if leaves[i].path == folder+mark {
				return true
			}
		}
	}
	return strings.HasSuffix(base, ".heat.jpg") || strings.HasSuffix(base, ".predicted.jpg")
}

// guessed matches a class with its probability, as worker classify prints it.
var guessed = regexp.MustCompile(`. \d+\.\d%$`)
