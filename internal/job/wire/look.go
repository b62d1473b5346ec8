package wire

// Look is how a teacher with a head sorts a job's training images: what pupil preview prints.
type Look struct {
	Images  int          `json:"images"` // that it is to see
	Seen    int          `json:"seen"`   // fewer if the time was over
	Cached  int          `json:"cached"` // of these, from the feature cache
	Seconds float64      `json:"seconds"`
	Classes []ClassCount `json:"classes"`
	Strays  int          `json:"strays,omitempty"` // unlabelled images that seem to be of no class
	Drawn   int          `json:"drawn,omitempty"`  // classes on the sheet
	Notes   []string     `json:"notes,omitempty"`

	// Of the unlabelled images from home, if some others have labels:
	Far       int     `json:"far,omitempty"`       // those that are unlike the labelled images
	Coherence float64 `json:"coherence,omitempty"` // how often their nearest neighbours get their answer; 0: they are too few

	Sites []SiteLook `json:"sites,omitempty"` // whose images count among those Seen

	// Of a trial, which sorts nothing:
	Accuracy float64 `json:"accuracy,omitempty"` // on the labelled images, by cross-validation; for tags or a number, from 0 for guessing to 1
	Named    float64 `json:"named,omitempty"`    // the accuracy of the classes' names alone, if the teacher reads them
	Figure   string  `json:"figure,omitempty"`   // the score of tags or a number, for people
	Tried    int     `json:"tried,omitempty"`    // images that it was measured on
}

// SiteLook is how a teacher's head does on a site's unlabelled images.
type SiteLook struct {
	Site      string  `json:"site"`
	Images    int     `json:"images"`
	Coherence float64 `json:"coherence"`         // as in Look
	Classes   []int   `json:"classes,omitempty"` // the images that the head gives each class
}

// Pace is how long workers took for the images that a teacher computed. Images that were stored or cached do not count.
type Pace struct {
	Images  int     `json:"images"`
	Seconds float64 `json:"seconds"` // of all workers together
}

// ClassCount counts the unlabelled images that a teacher takes for a class.
type ClassCount struct {
	Class  string `json:"class"`
	Images int    `json:"images"`
}
