package classname

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
)

// Alias says that a label of a labelling tool stands for a class of a model. Label Studio's exports do not have the interface that says so, but they keep
// the IDs of accepted predictions. So these carry the aliases.
type Alias struct{ Label, Class string }

// RegionID returns the ID of a prediction's nth region. It has only characters that Label Studio's own IDs have.
func RegionID(n int, aliases []Alias) string {
	if len(aliases) == 0 {
		return fmt.Sprint("pupil-", n)
	}
	var pairs [][2]string
	for _, a := range aliases {
		pairs = append(pairs, [2]string{a.Label, a.Class})
	}
	data, _ := json.Marshal(pairs) // strings cannot fail
	return fmt.Sprint("pupil-", n, "-", base64.RawURLEncoding.EncodeToString(data))
}

var regionID = regexp.MustCompile(`"pupil-\d+-([\w-]+)`)

// Aliases returns the distinct ones that the IDs in an export carry.
func Aliases(export []byte) (all []Alias) {
	seen := map[string]bool{}
	for _, match := range regionID.FindAllSubmatch(export, -1) {
		if seen[string(match[1])] {
			continue
		}
		seen[string(match[1])] = true
		var pairs [][2]string
		if data, err := base64.RawURLEncoding.DecodeString(string(match[1])); err != nil || json.Unmarshal(data, &pairs) != nil {
			continue
		}
		for _, pair := range pairs {
			if a := (Alias{pair[0], pair[1]}); !slices.Contains(all, a) {
				all = append(all, a)
			}
		}
	}
	return all
}
