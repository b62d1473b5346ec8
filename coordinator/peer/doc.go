// Package peer connects coordinators to each other. All their traffic uses one port, with TLS if there are certificates, and requires the cluster token.
//
//	port, err := peer.Listen(peer.Config{Listen: "10.0.0.1:7071", Token: token, TLS: tls})
//	raft, web := port.Service(peer.Raft), port.Service(peer.Web)   // each is a net.Listener that can also dial
//	defer port.Close()
//
// # Handshake
//
// The client sends 4 bytes "PUP1", one byte that names the service, and 16 random bytes a. The server answers with 16 random bytes b and
// HMAC-SHA256(token, "listen" service a b). The client checks that, and sends HMAC-SHA256(token, "dial" service a b), which is checked in turn. Then the
// connection is the service's. The token itself is never sent, and a recorded handshake is of no use later. Without TLS, the traffic that follows is not
// encrypted, so use TLS between machines.
package peer
