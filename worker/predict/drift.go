package predict

import (
	"pupil/internal/job/learned"
	"pupil/internal/model/inference"
)

// frameGap is the number of seconds between the frames of a video that count as images of a site. Closer ones show the same scene, and would make any
// video look like a site of its own.
const frameGap = 60

// conclude says which images were kept, and ends with a warning if they are from another site.
func (p *run) conclude(inputs []string) {
	if !p.site.Conclude() {
		if p.reportKept(p.keepers.Unsure, "--unlabelled"); p.keepers.Unsure == nil && p.site.Keeps() {
			p.reportNothingKept()
		}
		return
	}
	folder := ""
	if len(inputs) == 1 && inference.IsFolder(inputs[0]) && len(p.videos.clips) == 0 {
		folder = inputs[0]
	}
	if p.reportKept(p.keepers.Unsure, ""); p.reportKept(p.keepers.Site, "") > 0 {
		folder = p.keepers.Site.Folder()
	}
	p.Say("warning: " + learned.SiteWarning(p.Name, folder))
}
