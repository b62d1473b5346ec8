package project

import (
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
	"pupil/storage/location"
)

// Continue settles which student an update continues, and where it goes. Without a Folder it follows the updates in FROM-2, FROM-3 and so on: to one
// that was made of the same images and flags, so that a command can be repeated, and else to the next free name.
func Continue(ctx context.Context, c plan.Config, flags []string) (plan.Config, error) {
	parent, err := lineage.Find(ctx, c.Update.From)
	if err != nil {
		return c, err
	}
	if c.Folder != "" && system.Within(system.Resolve(parent.Student), system.Resolve(c.Folder)) {
		return c, fmt.Errorf("%s has the old student, which an update never replaces; name a new folder, or none", c.Folder)
	}
	c.Update = new(*c.Update)
	for name := lineage.Home(c.Update.From); c.Folder == ""; {
		name = successor(name)
		made, entries := peek(name), contents(name)
		switch {
		case len(entries) == 0 || made == nil && slices.Contains(entries, lockFile) && !slices.Contains(entries, recordFile):
			c.Folder = name
		case made == nil || made.Made.Update.Parent != parent.Config.Provenance.Weights: // something else has that name
		case made.repeats(ctx, c, flags, name):
			c.Folder = name
		case !slices.Contains(entries, wire.SummaryName):
			return c, fmt.Errorf("%s has an unfinished update with other images or flags; finish it with the command that started it, remove it, or name a folder", name)
		default:
			c.Update.From = name
			if parent, err = lineage.Find(ctx, name); err != nil {
				return c, err
			}
		}
	}
	if made := peek(lineage.Home(parent.Student)); made != nil {
		c.Update.Views = made.Made.Update.Views
	}
	return c, nil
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

var numbered = regexp.MustCompile(`^(.+)-([1-9]\d{0,2})$`)

// successor returns flowers-2 for flowers, and flowers-3 for that.
func successor(folder string) string {
	if base := filepath.Base(folder); base == "." || base == ".." {
		folder, _ = filepath.Abs(folder) // it has been read, so there is a current folder
	}
	if parts := numbered.FindStringSubmatch(folder); parts != nil {
		n, _ := strconv.Atoi(parts[2])
		return fmt.Sprintf("%s-%d", parts[1], n+1)
	}
	return folder + "-2"
}
