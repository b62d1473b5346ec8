// Package threshold is the table of the numbers at which the planner chooses differently. The comment above each says what it decides, and the one beside it
// gives the evidence. docs/recipe.md has both, generated from this file.
package threshold

// The method and the ladder.
const (
	// With fewer training images, a job stays at 256 pixels and 16 views, and lowers the weight of the teacher's features.
	AmpleImages     = 500 // The defaults were tuned on more.
	ManyImages      = 10000
	MuonImages      = 200
	MeasuredViews   = 16
	SomeSkew        = 3
	GreatSkew       = 5
	MapBytes        = 4e9
	TrendImages     = 100
	HurriedMinutes  = 5
	SmallObject     = 1.0 / 8
	MildImages      = 200
	TurnImages      = 100
	ThoroughMinutes = 60
	LavishMinutes   = 600
)
