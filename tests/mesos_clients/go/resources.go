// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	mesos "github.com/mesos/mesos-go/api/v1/lib"
	"github.com/mesos/mesos-go/api/v1/lib/resources"
)

var role = "storage"

func cpus(count float64) mesos.Resource {
	return allocated(resources.NewCPUs(count))
}

func memory(megabytes float64) mesos.Resource {
	return allocated(resources.NewMemory(megabytes))
}

func disk(megabytes float64) mesos.Resource {
	return allocated(resources.NewDisk(megabytes))
}

// allocated names the role only where Mesos requires it, with MULTI_ROLE.
func allocated(builder *resources.Builder) mesos.Resource {
	if *refined {
		builder.AllocationInfo = &mesos.Resource_AllocationInfo{Role: &role}
	}
	return builder.Resource
}

func reserved(resource mesos.Resource) mesos.Resource {
	if *refined {
		resource.Reservations = []mesos.Resource_ReservationInfo{
			{Type: mesos.Resource_ReservationInfo_DYNAMIC.Enum(), Role: &role}}
	} else {
		resource.Role = &role
		resource.Reservation = &mesos.Resource_ReservationInfo{}
	}
	return resource
}

func volume() mesos.Resource {
	resource := reserved(disk(64))
	resource.Disk = &mesos.Resource_DiskInfo{
		Persistence: &mesos.Resource_DiskInfo_Persistence{ID: "volume"},
		Volume:      &mesos.Volume{ContainerPath: "data", Mode: mesos.RW.Enum()},
	}
	return resource
}

// reservedRole reads only the format that the framework has subscribed for.
// The library's own arithmetic does not know the refined one.
func reservedRole(resource mesos.Resource) string {
	if *refined && len(resource.Reservations) > 0 {
		return resource.Reservations[0].GetRole()
	}
	if !*refined && resource.Reservation != nil {
		return resource.GetRole()
	}
	return ""
}

// contains compares scalars by name, reservation and volume id.
func contains(available, needed mesos.Resources) bool {
	kind := func(r mesos.Resource) [3]string {
		return [3]string{
			r.Name, reservedRole(r), r.GetDisk().GetPersistence().GetID()}
	}
	amounts := map[[3]string]float64{}
	for _, resource := range available {
		amounts[kind(resource)] += resource.GetScalar().GetValue()
	}
	for _, resource := range needed {
		if amounts[kind(resource)] < resource.GetScalar().GetValue() {
			return false
		}
	}
	return true
}
