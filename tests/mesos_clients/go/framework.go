// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"io"
	"log"
	"net"

	"github.com/gogo/protobuf/proto"
	mesos "github.com/mesos/mesos-go/api/v1/lib"
	"github.com/mesos/mesos-go/api/v1/lib/httpcli/httpsched"
	"github.com/mesos/mesos-go/api/v1/lib/scheduler"
	"github.com/mesos/mesos-go/api/v1/lib/scheduler/calls"
)

// framework is a scheduler that reads events only while it waits for something.
// It holds all offers until it accepts them.
type framework struct {
	info       *mesos.FrameworkInfo
	caller     calls.Caller
	stream     mesos.Response
	agentID    mesos.AgentID
	offers     map[mesos.OfferID]mesos.Resources
	statuses   map[string]mesos.TaskStatus
	reconciled map[string]mesos.TaskStatus
}

func subscribe() *framework {
	f := &framework{
		info: &mesos.FrameworkInfo{Name: "go", User: *user,
			FailoverTimeout: proto.Float64(600), Checkpoint: proto.Bool(true)},
		statuses:   map[string]mesos.TaskStatus{},
		reconciled: map[string]mesos.TaskStatus{},
	}
	if *refined {
		f.info.Roles = []string{role}
		f.info.Capabilities = []mesos.FrameworkInfo_Capability{
			{Type: mesos.FrameworkInfo_Capability_MULTI_ROLE},
			{Type: mesos.FrameworkInfo_Capability_RESERVATION_REFINEMENT}}
	} else {
		f.info.Role = &role
	}
	f.connect()
	return f
}

// connect subscribes. The library follows redirects, but knows one address only.
func (f *framework) connect() {
	onLeader(func(address string) (err error) {
		f.caller = httpsched.NewCaller(newClient(address, "/api/v1/scheduler"))
		f.stream, err = f.caller.Call(context.Background(), calls.Subscribe(f.info))
		return err
	})
	var event scheduler.Event
	must(f.stream.Decode(&event))
	id := event.GetSubscribed().GetFrameworkID()
	check(id != nil && (f.info.ID == nil || *id == *f.info.ID),
		"the first event is %v", &event)
	f.info.ID = id
	f.offers = map[mesos.OfferID]mesos.Resources{}
}

func (f *framework) awaitFailover() {
	var err error
	for err == nil {
		err = f.stream.Decode(&scheduler.Event{})
	}
	var reset *net.OpError
	check(errors.Is(err, io.ErrUnexpectedEOF) || errors.As(err, &reset), "%v", err)
	f.connect()
}

func (f *framework) call(call *scheduler.Call) {
	call.FrameworkID = f.info.ID
	err := calls.CallNoData(context.Background(), f.caller, call)
	check(err == nil, "%v: %v", call.Type, err)
}

func (f *framework) await(condition func() bool) {
	for !condition() {
		var event scheduler.Event
		must(f.stream.Decode(&event))
		switch event.Type {
		case scheduler.Event_OFFERS:
			for _, offer := range event.Offers.Offers {
				f.agentID = offer.AgentID
				f.offers[offer.ID] = offer.Resources
			}
		case scheduler.Event_RESCIND:
			delete(f.offers, event.Rescind.OfferID)
		case scheduler.Event_UPDATE:
			f.onUpdate(event.Update.Status)
		case scheduler.Event_ERROR:
			log.Fatal(event.Error.Message)
		}
	}
}

func (f *framework) onUpdate(status mesos.TaskStatus) {
	id := status.TaskID.Value
	if status.GetReason() == mesos.REASON_RECONCILIATION {
		f.reconciled[id] = status
	} else {
		f.statuses[id] = status
	}
	if len(status.UUID) > 0 {
		f.call(calls.Acknowledge(status.AgentID.Value, id, status.UUID))
	}
}

// awaitState fails if the task ends in another state.
func (f *framework) awaitState(id string, expected mesos.TaskState) {
	f.await(func() bool {
		status, known := f.statuses[id]
		state := status.GetState()
		check(!known || state == expected || state == mesos.TASK_STARTING ||
			state == mesos.TASK_RUNNING, "%s is not %v: %v", id, expected, &status)
		return known && state == expected
	})
}

func (f *framework) awaitOffers(needed mesos.Resources) {
	f.await(func() bool {
		var offered mesos.Resources
		for _, resources := range f.offers {
			offered = append(offered, resources...)
		}
		return contains(offered, needed)
	})
}

func (f *framework) accept(needed mesos.Resources, operations ...mesos.Offer_Operation) {
	f.awaitOffers(needed)
	var ids []mesos.OfferID
	for id := range f.offers {
		ids = append(ids, id)
		delete(f.offers, id)
	}
	f.call(calls.Accept(calls.OfferOperations(operations).WithOffers(ids...)).
		With(calls.RefuseSeconds(0)))
}

func (f *framework) task(id, command string, resources mesos.Resources) mesos.TaskInfo {
	return mesos.TaskInfo{
		Name:      id,
		TaskID:    mesos.TaskID{Value: id},
		AgentID:   f.agentID,
		Resources: resources,
		Command:   &mesos.CommandInfo{Value: &command},
	}
}
