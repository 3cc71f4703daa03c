// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/containerd/containerd/v2/core/remotes/docker"
	"github.com/moby/buildkit/session/auth"
	"github.com/moby/buildkit/util/resolver"
	"github.com/moby/buildkit/util/resolver/config"
	"github.com/pelletier/go-toml/v2"
	"google.golang.org/grpc"
)

const registrySettings = "/etc/containers/registries.conf"

// registries has the agent's settings and the project's logins.
type registries struct {
	auth.UnimplementedAuthServer
	network string
	// The hosts, or patterns such as *.example, with settings that only skopeo
	// can apply: those in /etc/containers, and logins for single repositories.
	special []string
	// By host, as parse_registry_login() writes them.
	logins map[string]login
}

type login struct {
	// USER:PASSWORD.
	Auth          []byte
	IdentityToken string
}

func hostOf(name string) string {
	host, _, _ := strings.Cut(name, "/")
	return host
}

func readRegistries(network string) (*registries, error) {
	var logins struct{ Auths map[string]login }
	json.Unmarshal([]byte(os.Getenv("REGISTRY_LOGIN")), &logins)
	known := &registries{network: network, logins: logins.Auths}
	for name := range known.logins {
		if name != hostOf(name) {
			known.special = append(known.special, hostOf(name))
		}
	}
	if checksSignatures() {
		known.special = append(known.special, "*")
	}
	files, _ := filepath.Glob(registrySettings + ".d/*.conf")
	for _, file := range append(files, registrySettings) {
		var settings struct {
			Registry []struct{ Prefix, Location string }
			// The first version of the format.
			Registries struct{ Insecure, Block struct{ Registries []string } }
		}
		text, err := os.ReadFile(file)
		if err == nil {
			err = toml.Unmarshal(text, &settings)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("the agent's %s: %w", file, err)
		}
		names := slices.Concat(settings.Registries.Insecure.Registries, settings.Registries.Block.Registries)
		for _, registry := range settings.Registry {
			names = append(names, registry.Prefix, registry.Location)
		}
		for _, name := range names {
			known.special = append(known.special, hostOf(name))
		}
	}
	return known, nil
}

// checksSignatures says whether the agent's policy may refuse a registry's image.
func checksSignatures() bool {
	var policy struct {
		Default    []struct{ Type string }
		Transports struct{ Docker map[string]any }
	}
	text, err := os.ReadFile("/etc/containers/policy.json")
	if errors.Is(err, fs.ErrNotExist) {
		return false
	}
	return json.Unmarshal(text, &policy) != nil || len(policy.Transports.Docker) > 0 ||
		len(policy.Default) != 1 || policy.Default[0].Type != "insecureAcceptAnything"
}

// isPulledByAgent says whether the builder cannot reach a registry by itself.
func (r *registries) isPulledByAgent(host string) bool {
	isLoopback, _ := docker.MatchLocalhost(host)
	bare, _, _ := strings.Cut(host, ":")
	return r.network == "none" || (isLoopback && r.network != "host") ||
		slices.ContainsFunc(r.special, func(pattern string) bool {
			matches, _ := path.Match(pattern, bare)
			return matches || pattern == host
		})
}

func (r *registries) directHosts(host string) ([]docker.RegistryHost, error) {
	settings := config.RegistryConfig{TLSConfigDir: []string{"/etc/containers/certs.d/" + host}}
	isLoopback, _ := docker.MatchLocalhost(host)
	if isLoopback || slices.Contains(strings.Fields(os.Getenv("AGORA_INSECURE_REGISTRIES")), host) {
		settings.Insecure, settings.PlainHTTP = new(true), new(true)
	}
	return resolver.NewRegistryConfig(map[string]config.RegistryConfig{host: settings})(host)
}

// Register makes the logins a part of BuildKit's session.
func (r *registries) Register(server *grpc.Server) {
	auth.RegisterAuthServer(server, r)
}

func (r *registries) Credentials(_ context.Context, asked *auth.CredentialsRequest) (*auth.CredentialsResponse, error) {
	hosts := []string{asked.Host}
	if asked.Host == "registry-1.docker.io" {
		hosts = append(hosts, "docker.io", "index.docker.io")
	}
	for _, host := range hosts {
		if found, exists := r.logins[host]; found.IdentityToken != "" {
			return &auth.CredentialsResponse{Secret: found.IdentityToken}, nil
		} else if exists {
			user, password, _ := strings.Cut(string(found.Auth), ":")
			return &auth.CredentialsResponse{Username: user, Secret: password}, nil
		}
	}
	return &auth.CredentialsResponse{}, nil
}
