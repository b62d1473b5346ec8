package project

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"pupil/coordinator/plan"
	"pupil/coordinator/plan/lineage"
	"pupil/internal/base/system"
	"pupil/internal/job/wire"
	"pupil/internal/task/comparison"
	"pupil/storage/location"
)

// Continue settles which student an update continues, and where it goes. Without a Folder it looks through the updates in FROM-2, FROM-3 and so on. One that
// was made of the same images and flags is repeated. Otherwise the last that was not rejected is continued, into the next free name. With exactly, or if FROM
// is a link to a model, the update continues FROM itself.
func Continue(ctx context.Context, c plan.Config, flags []string, exactly bool) (plan.Config, error) {
	c.Update = new(*c.Update)
	parent, err := lineage.Find(ctx, c.Update.From)
	if err != nil {
		return c, err
	}
	if model := linkedModel(c.Update.From, parent); model != "" {
		c.Update.From, exactly = model, true
		if parent, err = lineage.Find(ctx, model); err != nil {
			return c, err
		}
	}
	if c.Folder != "" && system.Within(system.Resolve(parent.Student), system.Resolve(c.Folder)) {
		return c, fmt.Errorf("%s has the old student, which an update never replaces; name a new folder, or none", c.Folder)
	}
	if c.Folder == "" {
		if c, parent, err = follow(ctx, c, parent, flags, exactly); err != nil {
			return c, err
		}
	}
	home := lineage.Home(parent.Student)
	if made := peek(home); made != nil {
		c.Update.Views = made.Made.Update.Views
	}
	c.Update.Rejected = rejected(home)
	return c, nil
}

// follow goes through the updates that descend from a student, and returns the Config and the parent of the next one.
func follow(ctx context.Context, c plan.Config, parent *lineage.Parent, flags []string, exactly bool) (plan.Config, *lineage.Parent, error) {
	u, last := c.Update, lineage.Home(c.Update.From)
	family := map[string]string{parent.Config.Provenance.Weights: u.From} // the places of the students, by their weights
	for _, name := range later(last) {
		made := peek(name)
		if made == nil || family[made.Made.Update.Parent] == "" { // something else has that name
			continue
		}
		again, child := c, made.Made.Update.Parent == parent.Config.Provenance.Weights
		again.Folder, again.Update = name, new(*u)
		again.Update.From = family[made.Made.Update.Parent]
		if (child || !exactly) && made.repeats(ctx, again, flags, name) {
			parent, err := lineage.Find(ctx, again.Update.From)
			return again, parent, err
		}
		if last = name; !slices.Contains(contents(name), wire.SummaryName) {
			if child && !exactly {
				return c, nil, fmt.Errorf("%s has an unfinished update with other images or flags; finish it with the command that started it, remove it, or name a folder", name)
			}
			continue
		}
		next, err := lineage.Find(ctx, name)
		passed := exactly || rejected(name)
		if err == nil {
			family[next.Config.Provenance.Weights] = name
		} else if !passed {
			return c, nil, err
		}
		if passed {
			u.PassedOver = append(u.PassedOver, plan.Passed{Folder: name, Rejected: rejected(name)})
		} else {
			parent, u.From, u.PassedOver = next, name, nil
		}
	}
	c.Folder = successor(last)
	for !free(c.Folder) {
		c.Folder = successor(c.Folder)
	}
	return c, parent, nil
}

// linkedModel returns the real folder of the model that a link selects, or "" if the place is no such link. A link stands for a whole job instead if that
// has no student of its own, if the link has the job's name, or if the job's first update is next to the link.
func linkedModel(place string, parent *lineage.Parent) string {
	link := lineage.Home(place)
	if info, err := os.Lstat(link); err != nil || info.Mode()&os.ModeSymlink == 0 {
		return ""
	}
	model, err := filepath.EvalSymlinks(place)
	if err != nil {
		return ""
	}
	home, first := lineage.Home(model), peek(successor(link))
	target, _ := filepath.EvalSymlinks(link) // The place has been found through it.
	namesake := filepath.Base(link) == filepath.Base(home)
	followed := first != nil && first.Made.Update.Parent == parent.Config.Provenance.Weights
	if target == home && (namesake || followed) || !system.Within(system.Resolve(parent.Student), system.Resolve(home)) {
		return ""
	}
	return model
}

// rejected reports whether the comparison at the end of a run has advised keeping the old student. Earlier releases gave only a verdict.
func rejected(run string) bool {
	var summary struct {
		Comparison struct{ Decision, Verdict string }
	}
	data, err := os.ReadFile(filepath.Join(run, wire.SummaryName))
	if err != nil || json.Unmarshal(data, &summary) != nil {
		return false
	}
	c := summary.Comparison
	return c.Decision == comparison.Keep || c.Decision == "" && c.Verdict == comparison.Worse
}

func (r *record) repeats(ctx context.Context, c plan.Config, flags []string, folder string) bool {
	if !sameJob(r.Flags, flags) {
		return false
	}
	if r.attaches(c, folder) {
		return true
	}
	listing, err := plan.Listing(ctx, c)
	return err == nil && listing == r.Made.Listing
}

// attaches reports whether a folder has an unfinished update from the same bucket. The workers that could list the bucket again are then busy with that update.
func (r *record) attaches(c plan.Config, folder string) bool {
	return c.CopyImages != nil && r.Images == location.Redact(c.Pictures) && !slices.Contains(contents(folder), wire.SummaryName)
}

// peek returns the record of an update's folder, or nil.
func peek(folder string) *record {
	var r record
	data, err := os.ReadFile(filepath.Join(folder, recordFile))
	if err != nil || json.Unmarshal(data, &r) != nil || r.Made == nil || r.Made.Update == nil {
		return nil
	}
	return &r
}

func contents(folder string) (names []string) {
	entries, _ := system.ReadDir(folder) // Open reports what is in the way
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// free reports whether a folder is absent or empty, or was left before its job was made.
func free(folder string) bool {
	entries := contents(folder)
	return len(entries) == 0 || slices.Contains(entries, lockFile) && !slices.Contains(entries, recordFile)
}

var numbered = regexp.MustCompile(`^(.+)-([1-9]\d{0,2})$`)

// position returns flowers and 3 for flowers-3, and flowers and 1 for flowers.
func position(folder string) (stem string, number int) {
	if base := filepath.Base(folder); base == "." || base == ".." {
		folder, _ = filepath.Abs(folder) // it has been read, so there is a current folder
	}
	if parts := numbered.FindStringSubmatch(folder); parts != nil {
		number, _ = strconv.Atoi(parts[2])
		return parts[1], number
	}
	return folder, 1
}

// successor returns flowers-2 for flowers, and flowers-3 for that.
func successor(folder string) string {
	stem, number := position(folder)
	return fmt.Sprintf("%s-%d", stem, number+1)
}

// later returns the successors of a folder that exist, in their order. Some between them may have been removed.
func later(folder string) (names []string) {
	stem, number := position(folder)
	numbers := map[string]int{}
	for _, entry := range contents(filepath.Dir(stem)) {
		name := filepath.Join(filepath.Dir(stem), entry)
		if s, n := position(name); s == stem && n > number {
			names, numbers[name] = append(names, name), n
		}
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Compare(numbers[a], numbers[b]) })
	return names
}
