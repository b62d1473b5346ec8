package wire

// The names in the storage of a run that packs images. Its shards are handed out like those of a feature extraction.
const (
	PackedName   = "packed.json" // a Packed
	SampleFolder = "sample"      // a few hundred of the training images, as a dataset
)

// Packed is what the workers have found among the images.
type Packed struct {
	HeldOut bool      `json:"held_out"`        // dataset.test was written
	Split   string    `json:"split,omitempty"` // the user's split that it holds; "": the workers chose its images
	Notes   []string  `json:"notes"`
	LeftOut []LeftOut `json:"left_out"`
}

// LeftOut is an image that could not be packed.
type LeftOut struct {
	Origin string `json:"origin"`
	Reason string `json:"reason"`
}
