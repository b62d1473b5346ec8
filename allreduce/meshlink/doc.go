// Package meshlink carries a ring's messages between NATS servers embedded in the workers. A message goes directly to the receiving rank's server, where
// that rank subscribes in-process, so no broker is involved. As with natslink, NATS core delivers at most once, and the ring requests lost messages
// again. The package has its own small NATS client, which copies less than nats.go.
//
//	s, err := meshlink.Listen(meshlink.ServerConfig{Listen: "10.0.0.3:4223"}) // one for a worker's life
//	// s.Addr() and s.PublicKey() go to the coordinator; what it issues for a generation comes back
//	link, err := meshlink.New(ctx, s, config)                                  // one for a generation
//
// # What it secures
//
// All connections between workers are TLS 1.3, and both sides present a certificate for their rank's name and public key, issued by a CA that exists
// only for this generation. A client also needs the generation's password, and may then publish to one subject, that of the server's owner in this
// generation, and subscribe to nothing. Private keys never leave their process. With ServerConfig.Plain there is no TLS: the server and the link then
// use only loopback addresses, and only the password and the permissions keep out other users of the machine. A user who takes over the port of a dead
// worker could learn that generation's password. Anyone who can alter the coordinator's messages to a worker can join the ring, so that connection must
// be protected.
//
// # Faults
//
// New returns when this rank is connected to all others, some milliseconds after the last of them has called it: a rank that is early waits for the
// others, and retries after 200 ms. An error names the ranks that it could not reach, with the reason. A connection that breaks later is opened again in
// the background, which reports whether the rank's process has ended (Config.Gone), and Send to that rank fails in the meantime. A frozen rank blocks a
// Send to it for Config.Timeout / 4 at most, and Interrupt ends that at once.
//
// [Probe] tests the way to a server before any generation needs it. The messages of ranks that cannot be reached can go over another link (Config.Relay).
package meshlink
