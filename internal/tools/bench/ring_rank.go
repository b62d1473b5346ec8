package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net"
	"os"
	"slices"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/spf13/cobra"

	"pupil/allreduce"
	"pupil/allreduce/meshlink"
	"pupil/allreduce/natslink"
	"pupil/coordinator/control"
	"pupil/internal/base/random"
	"pupil/internal/base/system"
	"pupil/internal/job/wire"
)

// rankArgs holds the arguments of all requests to a rank.
type rankArgs struct {
	Host                   string
	Plain                  bool
	Rank                   int
	Peers                  []meshlink.Peer
	Authority, Certificate []byte
	Password               string
	Broker                 endpoint
	Bits, Elements, Times  int
}

// endpoint describes a NATS server.
type endpoint struct {
	Address, Password string
	Key               []byte
}

// rank is one of our processes in the ring benchmark. Its servers and its ring last until it exits.
type rank struct {
	server *meshlink.Server
	ring   *allreduce.Ring
	step   uint64
	work   func() error
	cpu    float64 // seconds at the last request "spent"
}

func rankCommand() *cobra.Command {
	return &cobra.Command{Use: "rank", Hidden: true, RunE: func(cmd *cobra.Command, _ []string) error {
		var r rank
		for requests := json.NewDecoder(os.Stdin); requests.More(); {
			var request struct {
				Method string
				Args   rankArgs
			}
			if err := requests.Decode(&request); err != nil {
				return err
			}
			result, err := r.answer(cmd.Context(), request.Method, request.Args)
			if err != nil {
				return err
			}
			if err := json.NewEncoder(os.Stdout).Encode(result); err != nil {
				return err
			}
		}
		return nil
	}}
}

func (r *rank) answer(ctx context.Context, method string, a rankArgs) (result any, err error) {
	switch method {
	case "broker":
		broker, err := control.StartBroker(control.BrokerOptions{Host: a.Host})
		if err != nil {
			return nil, err
		}
		return endpoint{Address: broker.URL(), Password: broker.Users().Coordinator}, nil
	case "spent":
		before := r.cpu
		r.cpu = system.ProcessorSeconds()
		return cost{CPU: (r.cpu - before) / float64(a.Times)}, nil
	case "listen":
		if r.server, err = meshlink.Listen(meshlink.ServerConfig{Listen: net.JoinHostPort(a.Host, "0"), Plain: a.Plain}); err != nil {
			return nil, err
		}
		return endpoint{Address: r.server.Addr(), Key: r.server.PublicKey()}, nil
	case "open":
		return nil, r.open(ctx, a)
	case "time":
		if err := r.sum(ctx, make([]int32, 1)); err != nil { // waits for the other ranks
			return nil, err
		}
		return timed(a.Times, r.work)
	}
	return nil, fmt.Errorf("unknown method %q", method)
}

func (r *rank) open(ctx context.Context, a rankArgs) error {
	link, err := r.link(ctx, a)
	if err != nil {
		return err
	}
	r.ring, err = allreduce.New(link, allreduce.Config{Job: "bench", Generation: 1, Rank: a.Rank, Size: len(a.Peers), Deadline: time.Minute})
	if err != nil {
		return err
	}
	go func() { _ = r.ring.Run(ctx) }() // sum reports its failure
	if a.Bits == 32 {
		return prepare[int32](ctx, r, a, allreduce.NewScaler(1, gradientLanes))
	}
	scaler, err := allreduce.NewScaler16(1, gradientLanes)
	if err != nil {
		return err
	}
	return prepare[int16](ctx, r, a, scaler)
}

func (r *rank) link(ctx context.Context, a rankArgs) (allreduce.Link, error) {
	c := meshlink.Config{
		Prefix: wire.RingPrefix("bench"), Generation: 1, Rank: a.Rank, Peers: a.Peers, Authority: a.Authority, Certificate: a.Certificate, Password: a.Password,
	}
	if a.Broker.Address == "" {
		return meshlink.New(ctx, r.server, c)
	}
	nc, err := nats.Connect(a.Broker.Address, nats.UserInfo("coordinator", a.Broker.Password), nats.ReconnectBufSize(-1))
	if err != nil {
		return nil, fmt.Errorf("connect to the broker: %w", err)
	}
	return natslink.New(ctx, nc, natslink.Config{Prefix: c.Prefix, Generation: c.Generation, Rank: c.Rank, Size: len(c.Peers)})
}

// sum reduces a vector and commits the step, as a worker does.
func (r *rank) sum(ctx context.Context, vector any) (err error) {
	r.step++
	switch v := vector.(type) {
	case []int32:
		err = r.ring.ReduceInt32(ctx, r.step, 0, v)
	case []int16:
		err = r.ring.ReduceInt16(ctx, r.step, 0, v)
	}
	if err != nil {
		return err
	}
	return r.ring.Commit(ctx, r.step)
}

// gradientLanes is the number of lanes in the simulated job.
const gradientLanes = 8

// prepare sets the rank's work, and checks its result. The gradients repeat one tensor of normal values, which is scaled as in training, so that the
// integers take as many bytes on the wire.
func prepare[T int16 | int32](ctx context.Context, r *rank, a rankArgs, scaler *allreduce.Scaler) error {
	const length = 1 << 13
	largest := 4 * math.Sqrt(gradientLanes) // expected among the tensor's sums
	if err := scaler.Update([]float64{largest}, []int{0}); err != nil {
		return err
	}
	var own, want [length]T
	normal, limit := random.New(random.PurposeTest), float64(scaler.Limit())
	for lane := range gradientLanes {
		for i := range length {
			x := T(max(-limit, min(limit, math.Ldexp(normal.Normal(), -scaler.Exponents()[0]))))
			want[i] += x
			if lane%len(a.Peers) == a.Rank {
				own[i] += x
			}
		}
	}
	gradients, sums := slices.Repeat(own[:], a.Elements/length+1), make([]T, a.Elements)
	r.work = func() error {
		copy(sums, gradients)
		return r.sum(ctx, sums)
	}
	for range 2 { // a ring packs its first sum differently
		if err := r.work(); err != nil {
			return err
		}
		for i, x := range sums {
			if x != want[i%length] {
				return fmt.Errorf("element %d of the sum is %d, want %d", i, x, want[i%length])
			}
		}
	}
	return nil
}
