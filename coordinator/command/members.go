package command

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/coordinator/raftlog"
	"pupil/internal/cli/config"
)

func membersCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "members",
		Short: "List, add and remove a cluster's coordinators",
		Long: "Members manages the coordinators that store the cluster's state. Any change requires a majority: three\n" +
			"coordinators tolerate one failure, and five tolerate two.\n\n" +
			"The simplest way to add one is coordinator invite --member. To replace a coordinator, add the new one before you\n" +
			"remove the old one. If a coordinator has lost its data folder, remove it before you start it again.",
		Example: "  coordinator members list\n" +
			"  coordinator serve --id d --join ... &   # on the new host; without --peers, it waits for:\n" +
			"  coordinator members add d=10.0.0.4:7071\n" +
			"  coordinator members remove a",
	}
	cmd.AddCommand(
		memberCommand("list", "List the coordinators", 0, "no arguments",
			func(cmd *cobra.Command, c *api.Client, _ []string) ([]api.Member, error) {
				return c.Members(cmd.Context())
			}),
		memberCommand("add ID=HOST:PORT", "Add a coordinator that was started with --join", 1, "a coordinator as id=host:port",
			func(cmd *cobra.Command, c *api.Client, args []string) ([]api.Member, error) {
				id, address, ok := strings.Cut(args[0], "=")
				if !ok {
					return nil, config.Usagef("%q is not a valid coordinator; use id=host:port, with its --raft address", args[0])
				}
				return c.AddMember(cmd.Context(), api.Member{ID: id, Address: address})
			}),
		memberCommand("remove ID", "Remove a coordinator, so that it can be shut down", 1, "the id of a coordinator",
			func(cmd *cobra.Command, c *api.Client, args []string) ([]api.Member, error) {
				return c.RemoveMember(cmd.Context(), args[0])
			}),
		recoverCommand(),
	)
	return cmd
}

// recoverCommand is for the day on which most coordinators are lost.
func recoverCommand() *cobra.Command {
	var folder string
	var confirmed bool
	cmd := &cobra.Command{
		Use:   "recover ID=HOST:PORT",
		Short: "Recover from one coordinator after the majority is permanently lost",
		Long: "Recover makes a surviving coordinator the only member of its cluster. It edits the coordinator's data folder, so\n" +
			"stop the coordinator first. Then start it again, and add new coordinators with empty folders.\n\n" +
			"Anything that the lost coordinators committed without the survivor is gone: recently submitted jobs, tokens, and\n" +
			"records of checkpoints (a resumed run still finds the checkpoints themselves). Never start the lost coordinators\n" +
			"again with their old folders, or there will be two clusters.",
		Example: "  coordinator members recover a=10.0.0.1:7071 --data /var/lib/pupil --yes\n" +
			"  coordinator serve --id a --data /var/lib/pupil ...",
		Args: config.Args(1, "the surviving coordinator, as id=host:port"),
		RunE: func(cmd *cobra.Command, args []string) error {
			id, address, ok := strings.Cut(args[0], "=")
			if !ok {
				return config.Usagef("%q is not a valid coordinator; use id=host:port, with its --raft address", args[0])
			}
			if !confirmed {
				return config.Usagef("this permanently removes all coordinators except %s; read coordinator members recover --help, then confirm with --yes", id)
			}
			logger, err := config.Logger(cmd)
			if err != nil {
				return config.Usage(err)
			}
			folder = cmp.Or(folder, "coordinator-"+id)
			if err := raftlog.Recover(logFolder(folder), raftlog.Peer{ID: id, Address: address}, logger); err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s is now the only coordinator of its cluster; start it with --id %s --data %s, and without --peers\n", id, id, folder)
			return err
		},
	}
	cmd.Flags().StringVar(&folder, "data", "", "folder for this coordinator's persistent state (default: coordinator-ID)")
	cmd.Flags().BoolVar(&confirmed, "yes", false, "confirm that the other coordinators are permanently lost")
	return cmd
}

// logFolder is where a data folder has its log. The log's own folder may be given too.
func logFolder(data string) string {
	inner := filepath.Join(data, "raft")
	if _, err := os.Stat(inner); !errors.Is(err, fs.ErrNotExist) {
		return inner
	}
	return data
}

func memberCommand(use, short string, n int, what string, do listing[api.Member]) *cobra.Command {
	return listingCommand(use, short, config.Args(n, what), do, memberTable)
}

func memberTable(w io.Writer, members []api.Member) {
	t := newTable(w, "coordinator", "address", "")
	for _, m := range members {
		role := ""
		switch {
		case m.Leader:
			role = "leader"
		case m.Joining:
			role = "joining"
		}
		if m.Silent {
			role = strings.TrimSpace(role + " does not answer")
		}
		t.row(m.ID, m.Address, role)
	}
	t.Flush()
	if advice := api.Tolerance(members); advice != "" {
		fmt.Fprintln(w, "warning: "+advice)
	}
}
