// Package api defines the JSON types of the coordinators' HTTP API, and a client that retries until one of several coordinators responds.
// docs/api.md lists the routes, the roles they require and the errors. Fields may be added to /v1, but none is removed or changes its meaning.
package api
