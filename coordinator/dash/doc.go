// Package dash is the coordinators' dashboard: its embedded files and the endpoints that it reads. It shows nothing without a token: Page contains no
// data, and the server of the Endpoints must check the token first. This applies on loopback too, since other users, and other sites in the same
// browser, can reach it.
package dash
