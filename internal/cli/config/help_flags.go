package config

import (
	"path"
	"slices"
	"strings"

	"github.com/spf13/pflag"
)

// topic is a heading in a command's help, with patterns for the names of its flags.
type topic struct{ title, patterns string }

// topics are in the order of the help. A flag belongs to the first one that matches, and flags without a topic come before them all.
var topics = []topic{
	{"Images and labels", "about assume broken hold-out label-* labels max-pixels"},
	{"The student's size", "best chip flash integer max-mb max-ms ram shrink small start-from"},
	{"Faces", "face-finder faces"},
	{"Output", "coco csv draw html json masks page verbose yolo"},
	{"Sorting files", "copy link move resort sort xmp"},
	{"Video", "fps stream-* video"},
	{"Resources", "cores memory respawn teacher-cache* threads worker-binary *workers"},
	{"Monitoring", "metrics-* trace-*"},
	{"Cluster", "coordinator data-plane election-timeout for-cluster keep-cancelled nats* network patience priority ring-* run worker-backoff worker-timeout"},
	{"Security", "allow-storage anonymous-viewer insecure tls-* *token*"},
}

func (t topic) has(flag string) bool {
	return slices.ContainsFunc(strings.Fields(t.patterns), func(pattern string) bool {
		matches, _ := path.Match(pattern, flag)
		return matches
	})
}

// flagHelp lists some flags, by topic if they are many. As in groupedUsage, no empty line interrupts the list.
func flagHelp(flags *pflag.FlagSet) string {
	const few, columns = 8, 120
	var shown []pflag.Flag
	flags.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			shown = append(shown, *f)
		}
	})
	groups := make([]pflag.FlagSet, 1+len(topics))
	for _, f := range shown {
		group := 0
		if len(shown) > few {
			group = 1 + slices.IndexFunc(topics, func(t topic) bool { return t.has(f.Name) })
		}
		if f.Usage = strings.Join(strings.Fields(f.Usage), " "); f.DefValue == "false" {
			f.Value = toggle{f.Value}
		}
		groups[group].AddFlag(&f)
	}
	var help strings.Builder
	for i := range groups {
		if i > 0 && groups[i].HasFlags() {
			help.WriteString(" \n" + topics[i-1].title + ":\n")
		}
		help.WriteString(groups[i].FlagUsagesWrapped(columns))
	}
	return help.String()
}

// toggle hides a value's method IsBoolFlag, for which pflag would print [=true|false]. Only a switch that is on by default needs that hint.
type toggle struct{ pflag.Value }
