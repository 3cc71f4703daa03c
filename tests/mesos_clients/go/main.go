// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

// This program takes a framework through reservations, a persistent volume, a
// task group and a change of leader, and follows it with the operator API. It
// prints each step as a line of JSON, and fails at the first wrong answer.
//
// The cluster has one agent. The arguments are the masters' HTTP addresses.
package main

import (
	"flag"
	"fmt"
	"log"
	"net/url"
	"os"
	"time"

	mesos "github.com/mesos/mesos-go/api/v1/lib"
	"github.com/mesos/mesos-go/api/v1/lib/encoding"
	"github.com/mesos/mesos-go/api/v1/lib/encoding/codecs"
	"github.com/mesos/mesos-go/api/v1/lib/httpcli"
	"github.com/mesos/mesos-go/api/v1/lib/httpcli/apierrors"
	"github.com/mesos/mesos-go/api/v1/lib/scheduler"
	"github.com/mesos/mesos-go/api/v1/lib/scheduler/calls"
)

const retryInterval = 50 * time.Millisecond

var (
	agentAddress = flag.String("agent", "", "the agent's HTTP address")
	mediaType    = flag.String("codec", "", "the media type of all messages")
	user         = flag.String("user", "", "the user that runs the tasks")
	refined      = flag.Bool("refined", false,
		"subscribe with MULTI_ROLE and RESERVATION_REFINEMENT")

	group = []string{"first", "second"}
)

func main() {
	log.SetFlags(0)
	flag.Parse()

	step("subscribe")
	events := watchLeader()
	f := subscribe()

	step("reserve and create")
	f.accept(mesos.Resources{cpus(1), disk(64)},
		calls.OpReserve(reserved(cpus(1)), reserved(disk(64))),
		calls.OpCreate(volume()))

	step("write to the volume")
	runOnVolume(f, "writer", "echo kept >data/file")
	events.awaitTask("writer", mesos.TASK_FINISHED)

	step("launch a group")
	launchGroup(f)
	for _, id := range group {
		f.awaitState(id, mesos.TASK_RUNNING)
		events.awaitTask(id, mesos.TASK_RUNNING)
	}

	step("get state")
	checkMasterState(masterState(), f.info)
	checkAgentState(f.info)

	step("await failover")
	f.awaitFailover()

	step("reconcile")
	reconcile(f)
	events = watchLeader()
	checkMasterState(events.snapshot, f.info)

	step("kill the group")
	f.call(calls.Kill(group[0], f.agentID.Value))
	for _, id := range group {
		f.awaitState(id, mesos.TASK_KILLED)
		events.awaitTask(id, mesos.TASK_KILLED)
	}

	step("read from the volume")
	runOnVolume(f, "reader", "grep -x kept data/file")

	step("destroy and unreserve")
	f.accept(mesos.Resources{reserved(cpus(1)), volume()},
		calls.OpDestroy(volume()),
		calls.OpUnreserve(reserved(cpus(1)), reserved(disk(64))))
	f.awaitOffers(mesos.Resources{cpus(4), disk(1024)})

	step("tear down")
	f.call(&scheduler.Call{Type: scheduler.Call_TEARDOWN})
	events.awaitRemoval(f.info.ID.Value)
	step("done")
}

func runOnVolume(f *framework, id, command string) {
	needed := mesos.Resources{reserved(cpus(1)), memory(32), volume()}
	f.accept(needed, calls.OpLaunch(f.task(id, command, needed)))
	f.awaitState(id, mesos.TASK_FINISHED)
}

func launchGroup(f *framework) {
	share := mesos.Resources{cpus(0.25), memory(32), disk(8)}
	executor := mesos.ExecutorInfo{
		Type:        mesos.ExecutorInfo_DEFAULT,
		ExecutorID:  mesos.ExecutorID{Value: "group"},
		FrameworkID: f.info.ID,
		Resources:   share,
	}
	f.accept(mesos.Resources{cpus(0.75), memory(96), disk(24)},
		calls.OpLaunchGroup(executor,
			f.task(group[0], "exec sleep 300", share),
			f.task(group[1], "exec sleep 300", share)))
}

func reconcile(f *framework) {
	// An offer shows that the agent has reconnected, so no retry is needed.
	f.awaitOffers(mesos.Resources{volume()})
	expected := map[string]mesos.TaskState{
		group[0]:         mesos.TASK_RUNNING,
		group[1]:         mesos.TASK_RUNNING,
		"never-launched": mesos.TASK_LOST,
	}
	agents := map[string]string{}
	for id := range expected {
		agents[id] = f.agentID.Value
	}
	f.call(calls.Reconcile(calls.ReconcileTasks(agents)))
	f.await(func() bool { return len(f.reconciled) == len(expected) })
	for id, state := range expected {
		status := f.reconciled[id]
		check(status.GetState() == state && len(status.UUID) == 0,
			"%s is not reconciled as %v: %v", id, state, &status)
	}
}

func newClient(address, path string) *httpcli.Client {
	scheme, config := "http://", []httpcli.ConfigOpt{}
	if token := os.Getenv("AGORA_TOKEN"); token != "" {
		scheme = "https://"
		config = append(config, httpcli.BasicAuth("admin", token))
	}
	return httpcli.New(httpcli.Endpoint(scheme+address+path),
		httpcli.Do(httpcli.With(config...)),
		httpcli.Codec(codecs.ByMediaType[encoding.MediaType(*mediaType)]))
}

// onLeader tries the masters in turn until the attempt succeeds. Only a failed
// connection, a redirect and an election are reasons to try again.
func onLeader(attempt func(address string) error) {
	for i := 0; ; i++ {
		err := attempt(flag.Arg(i % flag.NArg()))
		if err == nil {
			return
		}
		_, connectionFailed := err.(*url.Error)
		check(connectionFailed || apierrors.CodeNotLeader.Matches(err) ||
			apierrors.CodeMesosUnavailable.Matches(err), "%v", err)
		time.Sleep(retryInterval)
	}
}

func step(name string) {
	fmt.Printf("{\"step\": %q}\n", name)
}

func check(condition bool, format string, arguments ...interface{}) {
	if !condition {
		log.Fatalf(format, arguments...)
	}
}

func must(err error) {
	check(err == nil, "%v", err)
}
