// Package origin lists the networks that a model is made from, with their licences. A list names no path, so it may be published.
package origin

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/base/schema"
	"pupil/storage"
)

// Role is what a model owes to a Source.
type Role string

// The roles.
const (
	Weights       Role = "weights" // the model's weights are these, or were trained from them
	Teacher       Role = "teacher"
	SecondTeacher Role = "second teacher"
)

const (
	// Unknown is a name or a licence that is not known.
	Unknown = "unknown"

	// Inherited is the licence of a teacher that Pupil has trained. Its own sources are in the same list.
	Inherited = "inherited"
)

// Source is a network that a model is made from.
type Source struct {
	Role     Role   `json:"role"`
	Name     string `json:"name"`               // hf://OWNER/NAME, the name of other published weights, or Unknown
	About    string `json:"about,omitempty"`    // what is known in place of a name
	Revision string `json:"revision,omitempty"` // a commit of the hub, or the publisher's version
	SHA256   string `json:"sha256,omitempty"`   // of the file of the weights
	Licence  string `json:"licence"`            // as its publisher names it, Unknown or Inherited
}

// Nameless returns weights of which only a description is known.
func Nameless(about string) Source {
	return Source{Role: Weights, Name: Unknown, About: about, Licence: Unknown}
}

// Unrecorded stands for the sources of a model that Pupil made before it kept them.
var Unrecorded = Nameless("a model of an earlier release of Pupil")

// Title is the name, or else says what is known.
func (s Source) Title() string {
	if s.About == "" {
		return s.Name
	}
	return fmt.Sprintf("%s (%s)", s.Name, s.About)
}

// String describes the source in one line.
func (s Source) String() string {
	title := s.Title()
	if s.Revision != "" {
		title += "@" + s.Revision
	}
	return fmt.Sprintf("%s: %s; licence: %s", s.Role, title, s.Licence)
}

// same reports whether two sources are one network in one role.
func (s Source) same(other Source) bool {
	if s.SHA256 != "" && other.SHA256 != "" && (s.Name == Unknown || other.Name == Unknown) {
		return s.Role == other.Role && s.SHA256 == other.SHA256
	}
	return s.Role == other.Role && s.Title() == other.Title() && s.Revision == other.Revision && s.SHA256 == other.SHA256
}

// Sources are all that a model is made from, through any number of students. A student of random weights without a teacher has none.
type Sources []Source

// With returns the sources and some more, each once, and never nil. Of two entries for one network, it keeps what is known.
func (s Sources) With(more ...Source) Sources {
	all := append(Sources{}, s...)
	for _, source := range more {
		i := slices.IndexFunc(all, source.same)
		if i < 0 {
			all = append(all, source)
			continue
		}
		if all[i].Name == Unknown && source.Name != Unknown {
			all[i], source = source, all[i]
		}
		if all[i].Licence == Unknown || all[i].Licence == Inherited && source.Licence != Unknown {
			all[i].Licence = source.Licence
		}
	}
	return all
}

// As returns the sources of a model as those of a student that it has taught.
func (s Sources) As(teacher Role) (taught Sources) {
	for _, source := range s {
		source.Role = teacher
		taught = taught.With(source)
	}
	return taught
}

// Licences returns those of the sources, sorted and each once, and never nil.
func (s Sources) Licences() []string {
	all := []string{}
	for _, source := range s {
		if source.Licence != Inherited {
			all = append(all, source.Licence)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// LicenceText lists the Licences for people.
func (s Sources) LicenceText() string { return cmp.Or(strings.Join(s.Licences(), ", "), "none") }

// The keys of the sources in a file's metadata.
const (
	Key         = "pupil.origin"   // their JSON
	LicencesKey = "pupil.licences" // their LicenceText
)

// Put adds the sources to a file's metadata.
func (s Sources) Put(metadata map[string]string) {
	text, _ := json.Marshal(s.With()) // Strings cannot fail.
	metadata[Key], metadata[LicencesKey] = string(text), s.LicenceText()
}

// Get reads what Put has written. It returns nil if that is missing or damaged.
func Get(metadata map[string]string) Sources {
	var s Sources
	if json.Unmarshal([]byte(metadata[Key]), &s) != nil {
		return nil
	}
	return s.cleaned()
}

// File has the sources of the weights beside it.
const File = "origin.json"

const version = 1

type stored struct {
	Version int     `json:"version"`
	Weights string  `json:"weights"` // the name of their file, since a folder may hold others
	Sources Sources `json:"sources"`
}

// Write stores the sources of some file of weights in its folder.
func (s Sources) Write(ctx context.Context, folder storage.Bucket, weights string) error {
	data, _ := json.MarshalIndent(stored{version, weights, s.With()}, "", "  ") // Strings cannot fail.
	return storage.WriteAll(ctx, folder, File, append(data, '\n'))
}

// Decode reads the contents of a File. It returns nil if that is damaged, or is about other weights.
func Decode(data []byte, weights string) Sources {
	var s stored
	if schema.Decode(data, version, &s) != nil || s.Weights != weights {
		return nil
	}
	return s.Sources.cleaned()
}

// cleaned makes a list that a stranger may have written fit to be shown.
func (s Sources) cleaned() Sources {
	for i, source := range s {
		s[i] = Source{
			Role: cmp.Or(Role(line(string(source.Role))), Weights), Name: cmp.Or(line(source.Name), Unknown), About: line(source.About),
			Revision: line(source.Revision), SHA256: line(source.SHA256), Licence: cmp.Or(line(source.Licence), Unknown),
		}
	}
	return s
}

// line makes a text printable and short.
func line(text string) string { return fmt.Sprintf("%.200s", plain.Text(text)) }
