package command

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/internal/job/wire"
	"pupil/internal/ops/invitation"
)

// inviteFlags let a worker join by invitation.
type inviteFlags struct {
	config.Invite
	folder string
}

func (f *inviteFlags) add(cmd *cobra.Command) {
	f.Add(cmd.Flags())
	cmd.Flags().StringVar(&f.folder, "identity", filepath.Join(filepath.Dir(defaultToken()), "workers"),
		"private folder in which invited workers keep their token, key and certificate, in place of --token and --tls-*;\nseveral workers can share it")
}

// acceptInvitation fills in the cluster's flags from the invitation, if there is one, and renews the certificate until end is called.
func (j *joining) acceptInvitation(cmd *cobra.Command, logger *slog.Logger) (end func(), err error) {
	if !j.invite.Given() {
		return func() {}, nil
	}
	i, err := j.invite.Read()
	if err != nil {
		return nil, err
	}
	i.Logger = logger
	if len(j.cluster.addresses) > 0 {
		i.Addresses = j.cluster.addresses
	}
	name, named := j.agent.ID, cmd.Flags().Changed("id")
	if host, err := os.Hostname(); err == nil && !named {
		name, _, _ = strings.Cut(host, ".")
	}
	if err := wire.CheckName("worker", name); err != nil {
		return nil, config.Usagef("--id: %w", err)
	}
	m, err := i.Join(cmd.Context(), j.invite.folder, name, logger)
	if err != nil {
		return nil, err
	}
	if !named { // so that coordinator tokens remove takes the name that status shows
		j.agent.ID = m.Name
	}
	j.cluster.addresses, j.cluster.token, j.cluster.files = i.Addresses, m.Token, m.Files()
	j.member, j.agent.RingByName = m, true
	j.cluster.learnt.Store(new(m.Coordinators))
	ctx, cancel := context.WithCancel(context.WithoutCancel(cmd.Context()))
	var wg sync.WaitGroup
	wg.Go(func() { m.Run(ctx, time.Tick(invitation.RenewEvery)) })
	return func() { cancel(); wg.Wait(); m.Close() }, nil
}
