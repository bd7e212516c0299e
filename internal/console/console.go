package console

import (
	"cmp"
	"crypto/tls"
	"embed"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"mime"
	"net/http"
	"path"

	"github.com/rldb/rldb/acl"
)

// MostViewers is the number of pages that may watch a node at once. Each has one connection to the console, and one to
// each member.
const MostViewers = 8

// longestLogin bounds the body of a request, in bytes.
const longestLogin = 32 << 10

// Users are the users of a node. See the methods of command.Server.
type Users interface {
	HasPassword() bool
	Login(name, password, client string) *acl.Account
	Allows(u *acl.User, command ...string) bool
}

// Options describe the node whose console is served. Any goroutine may call the functions.
type Options struct {
	Users      Users
	Access     func() Access
	Events     *Events
	Standalone bool

	Addr string                        // the node's TCP address for clients
	TLS  func(addr string) *tls.Config // for connections to Addr and to the members; nil if Addr has no TLS
}

type console struct {
	Options
	viewers chan struct{} // has an element for each viewer
}

// Register adds the console to a mux, at /console/. The path / leads there. A viewer's request ends when its connection is
// closed.
func Register(mux *http.ServeMux, o Options) {
	c := &console{o, make(chan struct{}, MostViewers)}
	mux.Handle("GET /{$}", secure(http.RedirectHandler("/console/", http.StatusFound)))
	mux.Handle("GET /console/{$}", secure(http.HandlerFunc(serveFile)))
	mux.Handle("GET /console/{file}", secure(http.HandlerFunc(serveFile)))
	mux.Handle("POST /console/watch", secure(http.NewCrossOriginProtection().Handler(http.HandlerFunc(c.watch))))
}

// headers are in every answer.
var headers = map[string]string{
	"Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
		"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
	"Cross-Origin-Resource-Policy": "same-origin",
	"Referrer-Policy":              "no-referrer",
	"X-Content-Type-Options":       "nosniff",
	"Cache-Control":                "no-store",
	// The port has few connections, and a browser's idle ones would delay the health checks.
	"Connection": "close",
}

func secure(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for name, value := range headers {
			w.Header().Set(name, value)
		}
		next.ServeHTTP(w, r)
	})
}

//go:embed page
var page embed.FS

// contentTypes do not come from the machine's tables, because a browser refuses a script of the wrong type.
var contentTypes = map[string]string{
	".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml",
}

// serveFile serves a file of the page. The files are the same on all nodes, so they need no login.
func serveFile(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("file")
	if name == "" {
		name = "index.html"
	}
	content, err := fs.ReadFile(page, "page/"+name)
	if err != nil {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Type", contentTypes[path.Ext(name)]+"; charset=utf-8")
	w.Write(content)
}

// login is the body of a request. Without a user it stands for a client that sends no AUTH.
type login struct {
	User     string `json:"user"`
	Password string `json:"password"`
}

// watch admits a viewer, and sends its frames.
func (c *console) watch(w http.ResponseWriter, r *http.Request) {
	v := c.admit(w, r)
	if v == nil {
		return
	}
	select {
	case c.viewers <- struct{}{}:
		defer func() { <-c.viewers }()
		v.stream(w, r)
	default:
		http.Error(w, fmt.Sprintf("This node has %d viewers already. The page waits until one leaves.", MostViewers),
			http.StatusServiceUnavailable)
	}
}

// admit returns the viewer that has sent a request. If it refuses the request, it answers it and returns nil.
func (c *console) admit(w http.ResponseWriter, r *http.Request) *viewer {
	refuse := func(status int, why string) *viewer {
		http.Error(w, why, status)
		return nil
	}
	access := c.Access()
	if why := access.refusal(r); why != "" {
		// No login can help, so this must not be a status for which the page asks for a password.
		return refuse(http.StatusMisdirectedRequest, why)
	}
	if kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); kind != "application/json" {
		return refuse(http.StatusUnsupportedMediaType, "The login must be application/json.")
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, longestLogin))
	if err != nil {
		return refuse(http.StatusBadRequest, "The login cannot be read: "+err.Error())
	}
	var l login
	if json.Unmarshal(body, &l) != nil { // its error might quote the password
		return refuse(http.StatusBadRequest, `The login must have the form {"user": "NAME", "password": "TEXT"}.`)
	}
	if l == (login{}) && c.Users.HasPassword() {
		return refuse(http.StatusUnauthorized, "This node needs a login.")
	}
	account := c.Users.Login(cmp.Or(l.User, acl.Default), l.Password, "addr="+r.RemoteAddr+" name=console")
	if account == nil {
		return refuse(http.StatusUnauthorized, "The user or the password is wrong, or the user is disabled.")
	}
	v := &viewer{console: c, login: l, account: account}
	if _, why := v.user(r); why != "" {
		return refuse(http.StatusForbidden, why)
	}
	return v
}
