package weights

import (
	_ "embed"
	"strings"
)

// imageNetNames has a line for each class of ImageNet-1k (Russakovsky et al., 2015), in the order of their WordNet ids: the words that WordNet 3.0
// (Princeton University) has for it. The two cranes are distinguished.
//
//go:embed imagenet.txt
var imageNetNames string

// ImageNetClasses are the names of the outputs if the model is a classifier of ImageNet whose files do not name them, as with timm's and
// torchvision's; else nil. They are not in Config, because a job may know these classes by other names.
func (m *Model) ImageNetClasses() []string {
	if !m.imageNet || m.Config.Outputs != 1000 || m.Config.Classes != nil {
		return nil
	}
	return strings.Split(strings.TrimSpace(imageNetNames), "\n")
}
