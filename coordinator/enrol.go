package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pupil/coordinator/control"
	"pupil/coordinator/internal/roster"
	"pupil/coordinator/raftlog"
	"pupil/coordinator/serve"
	"pupil/coordinator/wire"
	"pupil/internal/base/disk"
	"pupil/internal/certificate"
	"pupil/internal/cli/config"
	"pupil/internal/ops/invitation"
	"pupil/storage/location"
)

// inheritedFlags must hold whichever coordinator leads, so an invited one takes them over.
var inheritedFlags = []string{
	"allow-storage", "anonymous-viewer", "data-plane", "election-timeout", "keep-runs", "keep-runs-for", "max-upload", "worker-backoff",
	"worker-timeout", openBrokerFlag,
}

// secretFlags name files that an invited coordinator is given.
var secretFlags = []string{roster.TokenFlag, roster.WorkerTokenFlag, roster.BrokerFlag}

// recall fills in what the data folder knows of this coordinator and its cluster. It first accepts the invitation, if the folder is new.
func (f *serveFlags) recall(cmd *cobra.Command, c *serve.Config) (err error) {
	flags := cmd.Flags()
	c.Folder = cmp.Or(c.Folder, "coordinator-"+c.ID)
	if f.record, err = roster.Load(c.Folder); err != nil {
		return config.Usage(err)
	}
	if !flags.Changed("id") {
		c.ID = cmp.Or(f.record.ID, c.ID)
	}
	if len(f.public.hosts) == 0 && len(f.record.Others) > 0 && f.tls.files == (certificate.Files{}) {
		f.public.hosts = f.record.Hosts
	}
	if err := f.publicAddresses(cmd, c); err != nil {
		return err
	}
	if f.invite.Given() {
		if err := f.accept(cmd, c); err != nil {
			return err
		}
	}
	if err := f.inherit(flags, c); err != nil {
		return err
	}
	c.Inherited = map[string][]string{}
	for _, name := range inheritedFlags {
		if list, ok := flags.Lookup(name).Value.(pflag.SliceValue); ok && flags.Changed(name) {
			c.Inherited[name] = list.GetSlice()
		} else if flags.Changed(name) {
			c.Inherited[name] = []string{flags.Lookup(name).Value.String()}
		}
	}
	return nil
}

// accept exchanges the invitation for the cluster's secrets, unless the data folder has them. The CA's certificate is written last, and shows that it has.
func (f *serveFlags) accept(cmd *cobra.Command, c *serve.Config) error {
	i, err := f.invite.Read()
	if err != nil {
		return err
	}
	if len(f.public.hosts) == 0 || f.peers != "" || c.Join || f.nats != "" {
		return config.Usagef("--invite needs --public-host, the name by which other machines reach this one, and takes the place of --join, --peers and --nats")
	}
	own := ownCerts(c.Folder)
	if own.hasAuthority(i.Fingerprint) {
		return nil
	}
	if exists(own.files().Authority) || exists(filepath.Join(c.Folder, "raft")) {
		return config.Usagef("%s is the data folder of another cluster than the invitation's; give an empty folder as --data", c.Folder)
	}
	if !cmd.Flags().Changed("id") && f.record.ID == "" { // machines made from one image have the same host name
		c.ID = idOf(f.public.hosts[0])
	}
	if err := raftlog.CheckID(c.ID); err != nil {
		return config.Usage(err)
	}
	nonce, err := control.LoadToken(own.secret("nonce"), true) // kept, so that an interrupted start may use the invitation again
	if err != nil {
		return config.Usagef("--data: %w", err)
	}
	var a roster.Admission
	if err := i.Post(cmd.Context(), roster.JoinPath, roster.Application{Secret: i.Secret[:], Nonce: nonce, ID: c.ID, Address: cmp.Or(c.Advertise, c.Raft)}, &a); err != nil {
		return err
	}
	for _, name := range secretFlags {
		if text := a.Secrets[name]; text != "" {
			if err := disk.Write(own.secret(name), 0o600, disk.Bytes([]byte(text+"\n"))); err != nil {
				return err
			}
		}
	}
	f.record = roster.Record{ID: c.ID, Hosts: f.public.hosts, Others: a.Members, Invited: true, Settings: a.Settings}
	if err := f.record.Save(c.Folder); err != nil {
		return err
	}
	return (&certsFlags{folder: own.folder(), replace: true}).write("ca", certificate.Pair{Certificate: []byte(a.Authority), Key: []byte(a.Key)})
}

// idOf is the default id of an invited coordinator: the first label of its public host, or its IP address.
func idOf(host string) string {
	if net.ParseIP(host) == nil {
		host, _, _ = strings.Cut(host, ".")
	}
	return host
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// inherit sets the flags that were not given to the cluster's values, and those of its secrets in any case.
func (f *serveFlags) inherit(flags *pflag.FlagSet, c *serve.Config) error {
	c.Storage = cmp.Or(c.Storage, f.record.Storage)
	if !f.record.Invited {
		return nil
	}
	own := ownCerts(c.Folder)
	if !exists(own.files().Authority) || !exists(own.secret(roster.TokenFlag)) {
		return config.Usagef("%s lacks the cluster's CA or token; if the first start was interrupted, repeat it with --invite, or else replace this coordinator", own.folder())
	}
	f.token = ""
	var errs []error
	for _, name := range secretFlags {
		if exists(own.secret(name)) {
			errs = append(errs, flags.Set(name, own.secret(name)))
		}
	}
	for _, name := range inheritedFlags {
		if flags.Changed(name) {
			continue
		}
		for _, value := range f.record.Flags[name] {
			errs = append(errs, flags.Set(name, value))
		}
	}
	return config.Usage(errors.Join(errs...))
}

// checkStorage keeps an invited coordinator out of the cluster while it could not lead it.
func (f *serveFlags) checkStorage(ctx context.Context, c serve.Config) error {
	if !f.record.Invited || f.record.Joined {
		return nil
	}
	b, err := location.Open(ctx, c.Storage)
	if err == nil {
		_, err = b.List(ctx, wire.InputsFolder+"/probe-")
	}
	if err != nil {
		return config.Usage(fmt.Errorf("this coordinator cannot use the cluster's storage: %w; give it the same S3 keys and endpoint as the others, and "+
			"repeat the command, which needs no new invitation", err))
	}
	return nil
}

// others are the addresses at which workers and users reach the other coordinators.
func (f *serveFlags) others() (addresses []string) {
	for _, m := range f.record.Others {
		addresses = invitation.Merge(addresses, m.Public)
	}
	return addresses
}
