package serve

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"pupil/coordinator/control"
	"pupil/coordinator/internal/roster"
	"pupil/coordinator/raftlog"
	"pupil/internal/base/sleep"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// keeper holds a coordinator's record. It may be used from several goroutines.
type keeper struct {
	folder  string
	process string // see roster.Description

	mu      sync.Mutex
	current roster.Record // its slices are replaced, never changed
	saved   roster.Record
}

func (k *keeper) record() roster.Record {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.current
}

// change edits the record, and saves it if it differs from the file. The edit holds even if that fails.
func (k *keeper) change(edit func(*roster.Record)) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if edit(&k.current); reflect.DeepEqual(k.current, k.saved) {
		return nil
	}
	err := k.current.Save(k.folder)
	if err == nil {
		k.saved = k.current
	}
	return err
}

// note is change for what the coordinator can do without, as when its disk is full.
func (s *server) note(edit func(*roster.Record)) {
	if err := s.roster.change(edit); err != nil {
		s.logger.Warn("could not save what this coordinator knows of the cluster", "err", err)
	}
}

// embedded is the broker within this process, or nil.
func (s *server) embedded() *control.Broker {
	b, _ := s.config.Broker.(*control.Broker)
	return b
}

// self says where this coordinator is.
func (s *server) self() roster.Member {
	m := roster.Member{ID: s.config.ID, Address: s.address(), Public: s.config.PublicAddresses}
	if b := s.embedded(); b != nil {
		m.Routes = b.RouteAddress()
	}
	return m
}

// otherMembers are the members of the log besides this coordinator. There are none while the log is being closed.
func (s *server) otherMembers() []raftlog.Peer {
	members, _ := s.log.Members()
	return slices.DeleteFunc(members, func(p raftlog.Peer) bool { return p.ID == s.config.ID })
}

// others describes otherMembers, as far as they have said where they are.
func (s *server) others() (all []roster.Member) {
	known := s.roster.record().Others
	for _, p := range s.otherMembers() {
		m := roster.Member{ID: p.ID, Address: p.Address}
		if i := slices.IndexFunc(known, func(k roster.Member) bool { return k.ID == p.ID && k.Address == p.Address }); i >= 0 {
			m = known[i]
		}
		all = append(all, m)
	}
	return all
}

// memberHosts are the hosts whose brokers this one's may connect to.
func (s *server) memberHosts() (hosts []string) {
	for _, m := range slices.Concat(s.others(), s.roster.record().Others) {
		hosts = append(hosts, hostOf(m.Address), hostOf(m.Routes))
	}
	return hosts
}

func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address)
	return host
}

// probePrefix starts the names of the empty files with which coordinators find out whether they share a folder.
const probePrefix = wire.InputsFolder + "/probe-"

// describeSelf answers another coordinator, and tells it whether its probe is in this one's storage.
func (s *server) describeSelf(w http.ResponseWriter, r *http.Request) {
	d := roster.Description{Member: s.self(), Identity: s.roster.record().Identity, Process: s.roster.process, Storage: s.config.Storage, Edition: job.Edition()}
	if probe := r.URL.Query().Get("probe"); probe != "" {
		if b, err := buckets.Open(r.Context(), s.config.Storage); err == nil {
			_, err = storage.ReadAll(r.Context(), b, probePrefix+probe, 0)
			d.Shares = err == nil
		}
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(d) // else the other side has gone
}

// askAt asks the coordinator at an address to describe itself.
func (s *server) askAt(ctx context.Context, address, probe string) (d roster.Description, err error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/v1/self?"+url.Values{"probe": {probe}}.Encode(), nil)
	if err != nil {
		return d, err
	}
	r.Header.Set("Authorization", "Bearer "+s.config.Token)
	r.Close = true // a connection that was kept may lead to a process that has ended
	answer, err := s.pass.RoundTrip(r)
	if err != nil {
		return d, err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return d, fmt.Errorf("the coordinator at %s responded with %s", address, answer.Status)
	}
	return d, json.NewDecoder(answer.Body).Decode(&d)
}

// meet is askAt for a member. If both name the same folder as their storage, it finds out whether that is one folder.
func (s *server) meet(ctx context.Context, address string) (d roster.Description, err error) {
	defer func() { d.Address = address }()
	if d, err = s.askAt(ctx, address, ""); err != nil || d.Storage != s.config.Storage || !location.Local(d.Storage) {
		return d, err
	}
	b, err := buckets.Open(ctx, s.config.Storage)
	if err != nil {
		return d, err
	}
	probe := control.NewSecret()
	if err := storage.WriteAll(ctx, b, probePrefix+probe, nil); err != nil {
		return d, fmt.Errorf("write to the storage: %w", err)
	}
	d, err = s.askAt(ctx, address, probe)
	return d, errors.Join(err, b.Delete(context.WithoutCancel(ctx), probePrefix+probe))
}

// remember adds a member to the record, or replaces it.
func (s *server) remember(m roster.Member) {
	s.note(func(r *roster.Record) {
		r.Others = append(slices.DeleteFunc(slices.Clone(r.Others), func(o roster.Member) bool { return o.ID == m.ID }), m)
		slices.SortFunc(r.Others, func(a, b roster.Member) int { return strings.Compare(a.ID, b.ID) })
	})
}

const (
	learnPause   = time.Second / 2
	refreshPause = 30 * time.Second // a member may have been restarted with other flags
)

// learn keeps the record of the other members up to date, until ctx ends.
func (s *server) learn(ctx context.Context) {
	asked, refreshed := map[raftlog.Peer]bool{}, time.Now()
	for sleep.For(ctx, learnPause) == nil {
		members, refresh := s.otherMembers(), time.Since(refreshed) > refreshPause
		if refresh {
			refreshed = time.Now()
			s.forgetRemoved()
			clear(asked)
		}
		answering := 0
		for _, p := range members {
			if asked[p] {
				continue
			}
			d, err := s.meet(ctx, p.Address)
			if asked[p] = err == nil; err == nil && d.ID == p.ID {
				if err := s.checkMember(d); err != nil {
					s.logger.Error(err.Error())
				}
				s.remember(d.Member)
				answering++
			}
		}
		if b := s.embedded(); refresh && b != nil && b.Routed() < answering {
			s.logger.Warn("this coordinator's broker is not connected to those of all the others; open the port of --nats-routes between all coordinators",
				"connected", b.Routed(), "others", answering, "routes", b.RouteAddress())
		}
	}
}

// forgetRemoved takes former members out of the record. Only a coordinator that hears a leader knows the members.
func (s *server) forgetRemoved() {
	if s.isReady() != nil {
		return
	}
	members := s.otherMembers()
	s.note(func(r *roster.Record) {
		r.Others = slices.DeleteFunc(slices.Clone(r.Others), func(m roster.Member) bool {
			return !slices.ContainsFunc(members, func(p raftlog.Peer) bool { return p.ID == m.ID })
		})
	})
}
