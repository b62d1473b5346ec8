package job

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"sync"

	"pupil/internal/base/version"
)

// Edition is the same for the builds that can work in one cluster. It is their release, and a checksum of the keys and values that their jobs may have,
// which tells the builds between two releases apart.
var Edition = sync.OnceValue(func() string {
	sum := sha256.New()
	for _, f := range Fields() {
		fmt.Fprintln(sum, f.Path, f.Values)
	}
	return fmt.Sprintf("%s/%.4x", version.Release, sum.Sum(nil))
})

// CheckEdition refuses another member of a cluster unless it has this build's Edition. The error calls them other and self.
func CheckEdition(other, edition, self string) error {
	if edition == Edition() {
		return nil
	}
	return fmt.Errorf("%s is from another release (%.40s) than %s (%s); install the same release on all of the cluster's machines and on those that "+
		"submit to it, and restart its programs; its runs then resume", other, cmp.Or(edition, "0.9.0 or earlier"), self, Edition())
}
