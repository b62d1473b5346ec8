package source

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"pupil/internal/data/classname"
	"pupil/internal/data/spelling"
)

// setAside reports whether image i of a view is in a folder for unlabelled images.
func (c *contents) setAside(i int) bool {
	return slices.ContainsFunc(strings.Split(path.Dir(c.paths[i]), "/"), classname.Unlabelled)
}

// noLabel is the folder in which CVAT and Datumaro put unlabelled images.
const noLabel = "no_label"

// dropUnlabelledClasses removes the classes that stand for no class, unless the user or a packed dataset declares them.
func dropUnlabelledClasses(parts []*Source, o Options) {
	if len(o.Classes) > 0 || parts[0].Layout == layoutPacked || o.kind().Located {
		return
	}
	// Where bottles are inspected, no_label is a real class: the only alternative, or one next to torn_label.
	others := slices.DeleteFunc(slices.Clone(parts[0].Classes), func(class string) bool { return class == noLabel || classname.Unlabelled(class) })
	exported := o.from == "" && strings.HasPrefix(parts[0].Layout, layoutFolders) && len(others) > 1 &&
		!slices.ContainsFunc(others, func(class string) bool { return strings.Contains(strings.ToLower(class), "label") })
	for _, s := range parts {
		var classes []string
		for _, class := range s.Classes {
			switch {
			case classname.Unlabelled(class):
				s.Notes = append(s.Notes, class+" is not a class: its images are unlabelled")
			case class == noLabel && exported:
				s.Notes = append(s.Notes, fmt.Sprintf("%s is not a class: its images are unlabelled; if it is one, use --labels %s", class, Folders))
			default:
				classes = append(classes, class)
			}
		}
		if len(classes) < len(s.Classes) {
			s.relabel(classes)
		}
	}
}

// dropLabels makes all images unlabelled.
func (s *Source) dropLabels() {
	s.relabel(nil)
	s.Task = ""
	for i := range s.Images {
		s.Images[i].Target = ""
	}
}

// relabel changes a source's list of classes. An image whose class is dropped loses its label, and gets the class in its name to keep that unique.
func (s *Source) relabel(classes []string) {
	number := spelling.Labels(classes)
	for i, m := range s.Images {
		if m.Label < 0 {
			continue
		}
		class := s.Classes[m.Label]
		label, ok := number[spelling.Class(class)]
		if !ok {
			s.Images[i].Name, label = path.Join(class, m.Name), -1
		}
		s.Images[i].Label = label
	}
	s.Classes = classes
}
