//go:build slow

package command

import (
	"strings"
	"testing"
)

// folderChanges are what people do between two enrolments, with the arguments of the second, the members after it, and a part of its output.
var folderChanges = map[string]struct {
	change              func(h household)
	args, members, said string
}{
	"renamed folder": {
		func(h household) { h.move("people/anna", "people/ann") },
		"people", "ann 3 bert 3 carla 3", "people/anna/0.png, which now belongs to ann",
	},
	"renamed file": {
		func(h household) { h.move("people/anna/0.png", "people/anna/9.png") },
		"people", "anna 3 bert 3 carla 3", "0 images added, 9 already enrolled;",
	},
	"overwritten": {
		func(h household) { h.put("people/anna/0.png", photograph(h.T, 5, 0)) },
		"people/anna/0.png", "anna 3 bert 3 carla 3", "0.png, which was overwritten",
	},
	"overwritten, and named from elsewhere": {
		func(h household) { h.put("people/anna/0.png", photograph(h.T, 5, 0)); h.Chdir("people") },
		"anna", "anna 3 bert 3 carla 3", "1 image added, 2 already enrolled, 1 removed",
	},
	"deleted": {
		func(h household) { h.remove("people/anna/0.png"); h.remove("people/bert") },
		"people", "anna 2 carla 3", "people/bert/2.png, which was deleted",
	},
	"most are deleted": {
		func(h household) { h.remove("people/bert"); h.remove("people/carla") },
		"people", "anna 3", "people/bert/2.png, which was deleted",
	},
	"most of one person are deleted": {
		func(h household) { h.remove("people/anna/0.png"); h.remove("people/anna/1.png") },
		"people/anna", "anna 1 bert 3 carla 3", "people/anna/1.png, which was deleted",
	},
	"deleted, and all others are named": {
		func(h household) { h.remove("people/bert") },
		"people/anna people/carla", "anna 3 carla 3", "people/bert/2.png, which was deleted",
	},
	"deleted, but kept": {
		func(h household) { h.remove("people/anna/0.png") },
		"people --keep-missing", "anna 3 bert 3 carla 3", "no longer in the folders: people/anna/0.png",
	},
	"deleted outside the inputs": {
		func(h household) { h.remove("people/bert") },
		"people/anna", "anna 3 bert 3 carla 3", "3 already enrolled;",
	},
	"broken": {
		func(h household) { h.put("people/anna/0.png", read(h, "people/anna/0.png")[:80]) },
		"people --broken skip", "anna 3 bert 3 carla 3", "decoding failed",
	},
	"folder for new people only": {
		func(h household) { h.remove("people"); h.put("people/dora/0.png", photograph(h.T, 0, 3)) },
		"people", "anna 3 bert 3 carla 3 dora 1", "still enrolled, but no longer in the folders",
	},
	"one file for each snapshot": {
		func(h household) {
			h.put("snap.png", photograph(h.T, 5, 0))
			h.enroll("snap.png", "--name", "anna")
			h.put("snap.png", photograph(h.T, 6, 0))
		},
		"snap.png --name anna", "anna 5 bert 3 carla 3", "1 image added;",
	},
	"copied to the right person": {
		func(h household) {
			h.put("people/anna/9.png", photograph(h.T, 5, 1))
			h.enroll("people")
			h.put("people/bert/9.png", photograph(h.T, 5, 1))
		},
		"people", "anna 3 bert 4 carla 3", "anna/9.png is given as anna, but the same face is enrolled as bert",
	},
	"two folders of one person": {
		func(h household) {
			h.put("people/ann/0.png", photograph(h.T, 5, 0))
			h.put("people/ann/1.png", photograph(h.T, 6, 0))
		},
		"people", "ann 2 anna 3 bert 3 carla 3", "ann and anna seem to be the same person",
	},
	"moved to the strangers": {
		func(h household) { h.move("people/carla", "people/Unknown") },
		"people --json", "anna 3 bert 3", `"strangers":3,`,
	},
	"more strangers": {
		func(h household) {
			h.put("street/0.png", photograph(h.T, 0, 20, 21))
			h.enroll("people", "--strangers", "street")
			h.put("people/others/0.png", photograph(h.T, 0, 22))
			h.enroll("people")
		},
		"people --json", "anna 3 bert 3 carla 3", `"strangers":3,`,
	},
	"among the strangers": {
		func(h household) { h.put("street/0.png", read(h, "people/bert/0.png")) },
		"people/anna --strangers street", "anna 3 bert 3 carla 3", "street/0.png is among the strangers, but looks like bert",
	},
	"always with a partner": {
		func(h household) {
			h.put("people/dora/0.png", photograph(h.T, 5, 0, 3))
			h.put("people/dora/1.png", photograph(h.T, 6, 0, 3))
		},
		"people/dora", "anna 3 bert 3 carla 3 dora 2", "photographs of dora, at 136,",
	},
	"the partner is enrolled later": {
		func(h household) {
			h.put("people/dora/0.png", photograph(h.T, 5, 4, 3))
			h.enroll("people")
			h.put("people/emil/0.png", photograph(h.T, 5, 20, 4))
			h.put("people/emil/1.png", photograph(h.T, 7, 4, 21))
		},
		"people", "anna 3 bert 3 carla 3 dora 1 emil 2", "nobody else's as dora, at 136,",
	},
	"only other people": {
		func(h household) { h.put("people/dora/0.png", photograph(h.T, 5, 0, 1)) },
		"people", "anna 3 bert 3 carla 3", "all of enrolled people other than dora",
	},
}

func TestGalleryFollowsItsFolders(t *testing.T) {
	for name, c := range folderChanges {
		t.Run(name, func(t *testing.T) {
			h := newHousehold(t)
			c.change(h)
			hasAll(t, h.enroll(strings.Fields(c.args)...), c.said)
			if got := h.members(); got != c.members {
				t.Errorf("got %s, want %s", got, c.members)
			}
			if again := h.enroll(strings.Fields(c.args)...); h.members() != c.members {
				t.Errorf("enrolling once more gives %s:\n%s", h.members(), again)
			}
		})
	}
}
