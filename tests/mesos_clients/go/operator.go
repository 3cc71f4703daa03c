// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"reflect"
	"sort"
	"strings"

	mesos "github.com/mesos/mesos-go/api/v1/lib"
	"github.com/mesos/mesos-go/api/v1/lib/agent"
	agentcalls "github.com/mesos/mesos-go/api/v1/lib/agent/calls"
	"github.com/mesos/mesos-go/api/v1/lib/httpcli/httpagent"
	"github.com/mesos/mesos-go/api/v1/lib/httpcli/httpmaster"
	"github.com/mesos/mesos-go/api/v1/lib/master"
	"github.com/mesos/mesos-go/api/v1/lib/master/calls"
)

// watch follows the operator event stream of one leader.
type watch struct {
	stream   mesos.Response
	snapshot *master.Response_GetState
	// The tasks of the snapshot and of TASK_ADDED, with their latest state.
	tasks   map[string]mesos.TaskState
	removed map[string]bool
}

func callLeader(call *master.Call) (response mesos.Response) {
	onLeader(func(address string) (err error) {
		response, err = httpmaster.NewSender(newClient(address, "/api/v1").Send).
			Send(context.Background(), calls.NonStreaming(call))
		return err
	})
	return response
}

func watchLeader() *watch {
	w := &watch{stream: callLeader(calls.Subscribe()),
		tasks: map[string]mesos.TaskState{}, removed: map[string]bool{}}
	var event master.Event
	must(w.stream.Decode(&event))
	w.snapshot = event.GetSubscribed().GetGetState()
	check(w.snapshot != nil, "the first event is %v", &event)
	for _, task := range w.snapshot.GetGetTasks().GetTasks() {
		w.tasks[task.TaskID.Value] = task.GetState()
	}
	return w
}

func (w *watch) readEvent() {
	var event master.Event
	err := w.stream.Decode(&event)
	// The library is older than this stream's heartbeats, and its JSON decoder
	// rejects their type.
	if err != nil && strings.Contains(err.Error(), "HEARTBEAT") {
		return
	}
	must(err)
	switch event.Type {
	case master.Event_TASK_ADDED:
		task := event.TaskAdded.Task
		check(task.GetState() == mesos.TASK_STAGING, "added: %v", &task)
		w.tasks[task.TaskID.Value] = task.GetState()
	case master.Event_TASK_UPDATED:
		id := event.TaskUpdated.Status.TaskID.Value
		_, known := w.tasks[id]
		check(known, "TASK_UPDATED before TASK_ADDED: %v", &event)
		w.tasks[id] = event.TaskUpdated.GetState()
	case master.Event_FRAMEWORK_REMOVED:
		w.removed[event.FrameworkRemoved.FrameworkInfo.ID.Value] = true
	}
}

func (w *watch) awaitTask(id string, state mesos.TaskState) {
	for w.tasks[id] != state {
		w.readEvent()
	}
}

func (w *watch) awaitRemoval(frameworkID string) {
	for !w.removed[frameworkID] {
		w.readEvent()
	}
}

func masterState() *master.Response_GetState {
	response := callLeader(calls.GetState())
	defer response.Close()
	var answer master.Response
	must(response.Decode(&answer))
	return answer.GetState
}

func checkMasterState(state *master.Response_GetState, info *mesos.FrameworkInfo) {
	checkGroupRuns(state.GetGetTasks().GetTasks())
	frameworks := state.GetGetFrameworks().GetFrameworks()
	check(len(frameworks) == 1 && frameworks[0].Connected &&
		frameworks[0].FrameworkInfo.ID.Equal(info.ID),
		"the master's frameworks: %v", frameworks)
	// The master keeps only an executor's ids and resources.
	executors := state.GetGetExecutors().GetExecutors()
	check(len(executors) == 1 &&
		executors[0].ExecutorInfo.ExecutorID.Value == "group",
		"the master's executors: %v", executors)
	agents := state.GetGetAgents().GetAgents()
	check(len(agents) == 1 && agents[0].Active &&
		contains(agents[0].TotalResources, mesos.Resources{volume()}),
		"the master's agents: %v", agents)
}

func checkAgentState(info *mesos.FrameworkInfo) {
	response, err := httpagent.NewSender(newClient(*agentAddress, "/api/v1").Send).
		Send(context.Background(), agentcalls.NonStreaming(agentcalls.GetState()))
	must(err)
	defer response.Close()
	var answer agent.Response
	must(response.Decode(&answer))
	state := answer.GetState
	checkGroupRuns(state.GetGetTasks().GetLaunchedTasks())
	frameworks := state.GetGetFrameworks().GetFrameworks()
	check(len(frameworks) == 1 && frameworks[0].FrameworkInfo.ID.Equal(info.ID),
		"the agent's frameworks: %v", frameworks)
	executors := state.GetGetExecutors().GetExecutors()
	check(len(executors) == 1 &&
		executors[0].ExecutorInfo.Type == mesos.ExecutorInfo_DEFAULT,
		"the agent's executors: %v", executors)
}

func checkGroupRuns(tasks []mesos.Task) {
	var running []string
	for _, task := range tasks {
		if task.GetState() == mesos.TASK_RUNNING {
			running = append(running, task.TaskID.Value)
		}
	}
	sort.Strings(running)
	check(reflect.DeepEqual(running, group), "the tasks: %v", tasks)
}
