package startup

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"

	"pupil/coordinator/control"
	"pupil/coordinator/internal/certdir"
	"pupil/coordinator/internal/roster"
	"pupil/coordinator/raftlog"
	"pupil/coordinator/serve"
	"pupil/internal/base/disk"
	"pupil/internal/base/usage"
	"pupil/internal/job/wire"
	"pupil/internal/ops/certificate"
	"pupil/internal/ops/invitation"
	"pupil/storage/buckets"
)

// Recall fills in what the data folder knows of this coordinator and its cluster. It first accepts the invitation, if the folder is new.
func (o *Options) Recall(ctx context.Context, c *serve.Config) (err error) {
	c.Folder = cmp.Or(c.Folder, "coordinator-"+c.ID)
	if o.record, err = roster.Load(c.Folder); err != nil {
		return usage.Mark(err)
	}
	if !o.ChoseID {
		c.ID = cmp.Or(o.record.ID, c.ID)
	}
	if len(o.Hosts) == 0 && len(o.record.Others) > 0 && o.TLS == (certificate.Files{}) {
		o.Hosts = o.record.Hosts
	}
	if err := o.publicAddresses(c); err != nil {
		return err
	}
	if o.Invitation != nil {
		err = o.accept(ctx, c)
	}
	c.Storage = cmp.Or(c.Storage, o.record.Storage)
	return err
}

// Inherited returns what an invited coordinator takes over from its cluster, by the names of flags: the files of the secrets, which replace any that the
// user has named, and the settings, which do not.
func (o *Options) Inherited(c *serve.Config) (secrets map[string]string, settings map[string][]string, err error) {
	if !o.record.Invited {
		return nil, nil, nil
	}
	own := certdir.Own(c.Folder)
	if !exists(own.Files().Authority) || !exists(own.Secret(roster.TokenFlag)) {
		return nil, nil, usage.Errorf("%s lacks the cluster's CA or token; if the first start was interrupted, repeat it with --invite, or else replace this coordinator", own.Folder())
	}
	o.Token, secrets = "", map[string]string{}
	for _, name := range secretFlags {
		if exists(own.Secret(name)) {
			secrets[name] = own.Secret(name)
		}
	}
	return secrets, o.record.Flags, nil
}

// secretFlags name files that an invited coordinator is given.
var secretFlags = []string{roster.TokenFlag, roster.WorkerTokenFlag, roster.BrokerFlag}

// accept exchanges the invitation for the cluster's secrets, unless the data folder has them. The CA's certificate is written last, and shows that it has.
func (o *Options) accept(ctx context.Context, c *serve.Config) error {
	i, err := o.Invitation()
	if err != nil {
		return err
	}
	if len(o.Hosts) == 0 || o.Peers != "" || c.Join || o.BrokerURL != "" {
		return usage.Errorf("--invite needs --public-host, the name by which other machines reach this one, and takes the place of --join, --peers and --nats")
	}
	own := certdir.Own(c.Folder)
	if own.HasAuthority(i.Fingerprint) {
		return nil
	}
	if exists(own.Files().Authority) || exists(filepath.Join(c.Folder, "raft")) {
		return usage.Errorf("%s is the data folder of another cluster than the invitation's; give an empty folder as --data", c.Folder)
	}
	if !o.ChoseID && o.record.ID == "" { // machines made from one image have the same host name
		c.ID = idOf(o.Hosts[0])
	}
	if err := raftlog.CheckID(c.ID); err != nil {
		return usage.Mark(err)
	}
	nonce, err := control.LoadToken(own.Secret("nonce"), true) // kept, so that an interrupted start may use the invitation again
	if err != nil {
		return usage.Errorf("--data: %w", err)
	}
	i.Logger = c.Logger
	var a roster.Admission
	if err := i.Post(ctx, roster.JoinPath, roster.Application{Secret: i.Secret[:], Nonce: nonce, ID: c.ID, Address: cmp.Or(c.Advertise, c.Raft)}, &a); err != nil {
		return err
	}
	for _, name := range secretFlags {
		if text := a.Secrets[name]; text != "" {
			if err := disk.Write(own.Secret(name), 0o600, disk.Bytes([]byte(text+"\n"))); err != nil {
				return err
			}
		}
	}
	o.record = roster.Record{ID: c.ID, Hosts: o.Hosts, Others: a.Members, Invited: true, Settings: a.Settings}
	if err := o.record.Save(c.Folder); err != nil {
		return err
	}
	return own.Adopt(certificate.Pair{Certificate: []byte(a.Authority), Key: []byte(a.Key)})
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

// checkStorage keeps an invited coordinator out of the cluster while it could not lead it.
func (o *Options) checkStorage(ctx context.Context, c serve.Config) error {
	if !o.record.Invited || o.record.Joined {
		return nil
	}
	b, err := buckets.Open(ctx, c.Storage)
	if err == nil {
		_, err = b.List(ctx, wire.InputsFolder+"/probe-")
	}
	if err != nil {
		return usage.Errorf("this coordinator cannot use the cluster's storage: %w; give it the same S3 keys and endpoint as the others, and "+
			"repeat the command, which needs no new invitation", err)
	}
	return nil
}

// others are the addresses at which workers and users reach the other coordinators.
func (o *Options) others() (addresses []string) {
	for _, m := range o.record.Others {
		addresses = invitation.Merge(addresses, m.Public)
	}
	return addresses
}
