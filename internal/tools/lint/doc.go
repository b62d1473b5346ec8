// Package lint enforces the project's own rules (CONTRIBUTING.md), which no compiler or common linter knows: which package may import which, where
// randomness, printing and panics are allowed, and what belongs at the top level.
//
// The rules look at the text of the tree alone: they parse, but do not build, so a tree that is half written can be
// checked too. A test runs them over this repository; each finding has its file and line. Where a rule has exceptions,
// they stand in a table next to it, each with its reason.
package lint
