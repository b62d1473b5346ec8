package config_test

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
)

func TestGroupedHelp(t *testing.T) {
	help := func(args ...string) (string, int) {
		var out strings.Builder
		root := &cobra.Command{Use: "program"}
		for _, name := range []string{"train", "export"} {
			config.AddGroup(root, "To "+name, &cobra.Command{Use: name, Run: func(*cobra.Command, []string) {}})
		}
		root.SetOut(&out)
		root.SetErr(&out)
		root.SetArgs(append(args, "--help"))
		code := config.Execute(t.Context(), root, nil)
		return out.String(), code
	}
	out, _ := help()
	_, list, _ := strings.Cut(out, "\nAvailable Commands:\n")
	list, _, _ = strings.Cut(list, "\n\n")
	if !strings.HasPrefix(strings.Join(strings.Fields(list), " "), "To train: train To export: export Other: completion") {
		t.Errorf("the list of commands is cut short:\n%s", out)
	}
	if out, code := help("trian"); code != config.ExitUsage || !strings.Contains(out, "did you mean train?") {
		t.Errorf("help for a misspelt command: code %d, %s", code, out)
	}
}

func TestFlagsByTopic(t *testing.T) {
	for flags, want := range map[string]string{
		"tls-ca faces own":           "--faces -h, --help help for train --on[=true|false] (default true) --own --tls-ca",
		"tls-ca faces own a b c run": "--a --b --c -h, --help help for train --on[=true|false] (default true) --own Faces: --faces Cluster: --run Security: --tls-ca",
	} {
		var out strings.Builder
		root, train := &cobra.Command{Use: "program"}, &cobra.Command{Use: "train", Run: func(*cobra.Command, []string) {}}
		for name := range strings.FieldsSeq("on " + flags) {
			train.Flags().Bool(name, name == "on", "")
		}
		root.AddCommand(train)
		root.SetOut(&out)
		root.SetArgs([]string{"train", "--help"})
		config.Execute(t.Context(), root, nil)
		_, list, _ := strings.Cut(out.String(), "\nFlags:\n")
		list, _, _ = strings.Cut(list, "\n\n")
		if got := strings.Join(strings.Fields(list), " "); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
