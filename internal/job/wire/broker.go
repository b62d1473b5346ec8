package wire

import "errors"

// Broker is where workers connect to: what a coordinator answers to GET /v1/broker?worker=ID&session=NAME, as JSON. User and
// password are for that session of that worker.
type Broker struct {
	URL      string `json:"url"` // nats://host:port; several are separated by commas
	User     string `json:"user"`
	Password string `json:"password"`
	// DataPlane is the way of the workers' sums: what a worker listens for that was not told where. "": the coordinator's build
	// does not say.
	DataPlane DataPlane `json:"data_plane,omitempty"`
}

// Access is a user of the broker.
type Access struct {
	User     string `json:"user"`
	Password string `json:"password"`
}

func (a *Access) validate() error {
	if a == nil {
		return nil
	}
	if a.User == "" || a.Password == "" {
		return errors.New("access: user or password is missing")
	}
	return errors.Join(checkText("user", a.User, 512), checkText("password", a.Password, 128))
}

// CoordinatorsPath is where a worker follows the coordinators' addresses. The response waits for a while if the parameter known lists them already. An
// invited worker also sends its process, and warned once it has been told of a twin.
const CoordinatorsPath = "/v1/coordinators"

// Coordinators is the response at CoordinatorsPath.
type Coordinators struct {
	Addresses []string `json:"addresses"`      // https://host:port, of those that have a public host
	Twin      string   `json:"twin,omitempty"` // another process that uses the same token
}
