// Package roster describes a cluster's coordinators: what one keeps about itself and the others, what they tell each other, and what an invited one is
// given.
//
// Raft replicates only the members' ids and Raft addresses. Each coordinator asks the others for the rest.
package roster

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"pupil/internal/base/disk"
	"pupil/internal/base/schema"
)

// Member says where a coordinator is.
type Member struct {
	ID      string   `json:"id"`
	Address string   `json:"address"`          // host:port for other coordinators
	Public  []string `json:"public,omitempty"` // https://host:port for workers and users; none without --public-host
	Routes  string   `json:"routes,omitempty"` // host:port for other brokers; "": its broker is alone, or separate
	Shares  bool     `json:"shares,omitempty"` // it sees the storage folder of the coordinator that asked
}

// Description is the response to GET /v1/self.
type Description struct {
	Member
	Identity string `json:"identity"` // of its data folder
	Process  string `json:"process"`  // differs with each start
	Storage  string `json:"storage"`
	Edition  string `json:"edition"` // job.Edition of its build
}

// Record is what a coordinator keeps in its data folder, besides its log and certificates.
type Record struct {
	ID       string   `json:"id"`
	Identity string   `json:"identity"`         // random, so that only a copy of the folder has the same
	Hosts    []string `json:"hosts,omitempty"`  // of --public-host
	Routes   string   `json:"routes,omitempty"` // as in Member
	Others   []Member `json:"others,omitempty"`

	Invited bool `json:"invited,omitempty"` // it has accepted an invitation
	Joined  bool `json:"joined,omitempty"`  // and the cluster has then taken it in
	Settings
}

// Settings are what an invited coordinator takes over from the cluster, unless its own flags say otherwise.
type Settings struct {
	Storage   string              `json:"storage,omitempty"`
	MovedFrom string              `json:"moved_from,omitempty"` // the folder from which coordinator storage move has filled Storage
	Flags     map[string][]string `json:"flags,omitempty"`      // of coordinator serve
}

// JoinPath is the route that exchanges an Application for an Admission.
const JoinPath = "/v1/members/join"

// Application asks to become a coordinator.
type Application struct {
	Secret  []byte `json:"secret"` // of the invitation
	Nonce   string `json:"nonce"`  // only a request with the same one may use the invitation again
	ID      string `json:"id"`
	Address string `json:"address"` // as in Member
}

// Admission has all that a coordinator needs to join.
type Admission struct {
	Authority string            `json:"ca"`      // PEM: the CAs and their revocation lists
	Key       string            `json:"ca_key"`  // PEM
	Secrets   map[string]string `json:"secrets"` // the contents of files, by the flags of coordinator serve that name them
	Members   []Member          `json:"members"`
	Settings
}

// The keys that Admission.Secrets can have.
const (
	TokenFlag       = "token-file"
	WorkerTokenFlag = "worker-token-file"
	BrokerFlag      = "nats-credentials"
)

// File is the path of the Record in a data folder.
func File(folder string) string { return filepath.Join(folder, "coordinator.json") }

// Load reads a data folder's record. A new folder, or one of an older build, has an empty one.
func Load(folder string) (r Record, err error) {
	data, err := os.ReadFile(File(folder))
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	if err != nil {
		return r, err
	}
	if err := schema.One(data, &r); err != nil {
		return r, fmt.Errorf("%s is damaged: %w; restore it, or replace this coordinator", File(folder), err)
	}
	return r, nil
}

// Save replaces a data folder's record.
func (r Record) Save(folder string) error {
	return disk.Write(File(folder), 0o600, func(w io.Writer) error { return json.NewEncoder(w).Encode(r) })
}
