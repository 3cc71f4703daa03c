// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

import java.util.List;
import org.apache.mesos.MesosSchedulerDriver;
import org.apache.mesos.Protos.Filters;
import org.apache.mesos.Protos.FrameworkInfo;
import org.apache.mesos.Protos.Offer;
import org.apache.mesos.Protos.Resource;
import org.apache.mesos.Protos.TaskID;
import org.apache.mesos.Protos.TaskInfo;
import org.apache.mesos.Protos.TaskState;
import org.apache.mesos.Protos.TaskStatus;
import org.apache.mesos.Protos.Value;

/** A started driver with explicit acknowledgements. Closing tears it down. */
final class TestFramework extends RecordingScheduler implements AutoCloseable {
  static final Filters NO_FILTER =
      Filters.newBuilder().setRefuseSeconds(0).build();

  final MesosSchedulerDriver driver;

  TestFramework(
      String master, FrameworkInfo.Builder info, String... suppressedRoles) {
    driver = new MesosSchedulerDriver(
        this, info.build(), List.of(suppressedRoles), master, false);
    driver.start();
  }

  static List<Resource> smallResources() {
    return List.of(scalar("cpus", 0.1), scalar("mem", 128));
  }

  private static Resource scalar(String name, double value) {
    return Resource.newBuilder()
        .setName(name)
        .setType(Value.Type.SCALAR)
        .setScalar(Value.Scalar.newBuilder().setValue(value))
        .build();
  }

  /** Launches a task on the next offer that is large enough. */
  TaskInfo launch(String id, TaskInfo.Builder builder)
      throws InterruptedException {
    Offer offer = next(offers);
    while (offer.getResourcesList().stream().noneMatch(
        r -> r.getName().equals("cpus") && r.getScalar().getValue() >= 1)) {
      offer = next(offers);
    }
    TaskInfo task = builder.setName(id)
                        .setTaskId(TaskID.newBuilder().setValue(id))
                        .setSlaveId(offer.getSlaveId())
                        .addAllResources(smallResources())
                        .build();
    Offer.Operation launch =
        Offer.Operation.newBuilder()
            .setType(Offer.Operation.Type.LAUNCH)
            .setLaunch(Offer.Operation.Launch.newBuilder().addTaskInfos(task))
            .build();
    driver.acceptOffers(List.of(offer.getId()), List.of(launch), NO_FILTER);
    return task;
  }

  /** Acknowledges updates until one has this state, and returns it as it is. */
  TaskStatus await(TaskState state) throws InterruptedException {
    while (true) {
      TaskStatus status = next(updates);
      if (status.getState() == state) {
        return status;
      }
      if (status.getState() != TaskState.TASK_STARTING
          && status.getState() != TaskState.TASK_RUNNING) {
        throw new AssertionError("expected " + state + ", got " + status);
      }
      driver.acknowledgeStatusUpdate(status);
    }
  }

  @Override
  public void close() {
    driver.stop(false);
  }
}
