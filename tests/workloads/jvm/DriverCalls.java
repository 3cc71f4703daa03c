// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Objects;
import org.apache.mesos.MesosNativeLibrary;
import org.apache.mesos.MesosSchedulerDriver;
import org.apache.mesos.Protos.CommandInfo;
import org.apache.mesos.Protos.ExecutorID;
import org.apache.mesos.Protos.ExecutorInfo;
import org.apache.mesos.Protos.FrameworkID;
import org.apache.mesos.Protos.FrameworkInfo;
import org.apache.mesos.Protos.FrameworkInfo.Capability;
import org.apache.mesos.Protos.MasterInfo;
import org.apache.mesos.Protos.Offer;
import org.apache.mesos.Protos.Status;
import org.apache.mesos.Protos.TaskID;
import org.apache.mesos.Protos.TaskInfo;
import org.apache.mesos.Protos.TaskState;
import org.apache.mesos.Protos.TaskStatus;
import org.apache.mesos.SchedulerDriver;
import org.apache.mesos.scheduler.Protos.AttributeConstraint;
import org.apache.mesos.scheduler.Protos.AttributeConstraint.Predicate;
import org.apache.mesos.scheduler.Protos.AttributeConstraint.Selector;
import org.apache.mesos.scheduler.Protos.OfferConstraints;
import org.apache.mesos.scheduler.Protos.OfferConstraints.RoleConstraints;

/**
 * Makes the driver calls of Marathon and Chronos, on a cluster with one agent.
 *
 * <p>Arguments: the command that starts EchoExecutor, then several ways to name
 * the masters.
 */
final class DriverCalls {
  private final String master;

  private DriverCalls(String master) {
    this.master = master;
  }

  public static void main(String[] args) throws InterruptedException {
    reportsVersion();
    for (String master : List.of(args).subList(1, args.length)) {
      new DriverCalls(master).registers();
    }
    DriverCalls calls = new DriverCalls(args[1]);
    // These expect the whole agent in one offer, so they precede all tasks.
    calls.suppressesAndRevives();
    calls.suppressesAndRevivesRoles();
    calls.updatesFramework();
    calls.keepsItsOwnIdUntilTeardown();
    calls.abortsOnException();

    calls.reconcilesAndKills();
    calls.failsOver();
    calls.talksToExecutor(args[0]);
    System.out.println("all cases passed");
  }

  private static void reportsVersion() {
    MesosNativeLibrary.load();
    MesosNativeLibrary.Version version = MesosNativeLibrary.version();
    expect(List.of(1L, 11L, 0L),
        List.of(version.major, version.minor, version.patch));
  }

  private void registers() throws InterruptedException {
    System.out.println("registering with " + master);
    try (TestFramework f = new TestFramework(master, info("a"))) {
      RecordingScheduler.Registration registration = f.next(f.registrations);
      // Marathon exits unless it can parse this, and finds 1.5.0 or later.
      expect("1.11.0", registration.master().getVersion());
      expect(registration.id(), f.next(f.offers).getFrameworkId());
      expect(Status.DRIVER_STOPPED, f.driver.stop(false));
      expect(Status.DRIVER_STOPPED, f.driver.join());
    }
  }

  private void suppressesAndRevives() throws InterruptedException {
    try (TestFramework f = new TestFramework(master, info("a"))) {
      Offer held = f.next(f.offers);
      f.driver.suppressOffers();
      f.driver.declineOffer(held.getId(), TestFramework.NO_FILTER);
      try (TestFramework other = new TestFramework(master, info("b"))) {
        // If f were offered the agent, it would hold it.
        expectOffersOnlyFor("b", other, other.next(other.offers));
      }
      expect(null, f.offers.peek());
      f.driver.reviveOffers();
      expect("a", role(f.next(f.offers)));
    }
  }

  private void suppressesAndRevivesRoles() throws InterruptedException {
    try (TestFramework f = new TestFramework(master, info("a", "b"), "a")) {
      Offer held = expectOffersOnlyFor("b", f, f.next(f.offers));
      f.driver.suppressOffers(List.of("b"));
      f.driver.reviveOffers(List.of("a"));
      expectOffersOnlyFor("a", f, decline(f, held));
    }
  }

  @SuppressWarnings("deprecation") // The form without constraints.
  private void updatesFramework() throws InterruptedException {
    try (TestFramework f = new TestFramework(master, info("a"))) {
      FrameworkID id = f.next(f.registrations).id();
      Offer held = f.next(f.offers);
      FrameworkInfo updated = info("b", "c").setId(id).build();
      f.driver.updateFramework(updated, List.of("b"));
      expect(held.getId(), f.next(f.rescinded));
      held = expectOffersOnlyFor("c", f, f.next(f.offers));

      AttributeConstraint hasRack =
          AttributeConstraint.newBuilder()
              .setSelector(Selector.newBuilder().setAttributeName("rack"))
              .setPredicate(Predicate.newBuilder().setExists(
                  Predicate.Exists.getDefaultInstance()))
              .build();
      RoleConstraints onRacks =
          RoleConstraints.newBuilder()
              .addGroups(
                  RoleConstraints.Group.newBuilder().addAttributeConstraints(
                      hasRack))
              .build();
      f.driver.updateFramework(updated, List.of(),
          OfferConstraints.newBuilder()
              .putRoleConstraints("c", onRacks)
              .build());
      // Calls are asynchronous, so offers for c can precede the first for b.
      while (role(held).equals("c")) {
        held = decline(f, held);
      }
      expectOffersOnlyFor("b", f, held);
    }
  }

  private void keepsItsOwnIdUntilTeardown() throws InterruptedException {
    FrameworkID id = FrameworkID.newBuilder().setValue("from-mesos").build();
    try (TestFramework f = new TestFramework(master, info("a").setId(id))) {
      expect(id, f.next(f.registrations).id());
      f.next(f.offers);
    }
    // The agent is offered again once the teardown has been processed.
    try (TestFramework other = new TestFramework(master, info("a"))) {
      other.next(other.offers);
    }
    try (TestFramework f = new TestFramework(master, info("a").setId(id))) {
      // Marathon drops its stored id on exactly this text.
      expect("Framework has been removed", f.next(f.errors));
      expect(Status.DRIVER_ABORTED, f.driver.join());
    }
  }

  private void abortsOnException() {
    RecordingScheduler throwing = new RecordingScheduler() {
      @Override
      public void registered(
          SchedulerDriver driver, FrameworkID id, MasterInfo master) {
        throw new IllegalStateException("thrown on purpose");
      }
    };
    MesosSchedulerDriver driver =
        new MesosSchedulerDriver(throwing, info("a").build(), master);
    expect(Status.DRIVER_ABORTED, driver.run());
    expect(Status.DRIVER_ABORTED, driver.reviveOffers());
    expect(Status.DRIVER_ABORTED, driver.stop(false));
    expect(null, throwing.offers.peek());
  }

  private void reconcilesAndKills() throws InterruptedException {
    try (TestFramework f = new TestFramework(master, info("a"))) {
      // Chronos puts spaces into ids.
      TaskID id = f.launch("ct:1:0:daily job:", sleeper()).getTaskId();
      TaskStatus running = f.await(TaskState.TASK_RUNNING);
      expect(true, running.hasUuid());
      f.driver.acknowledgeStatusUpdate(running);

      f.driver.reconcileTasks(List.of());
      TaskStatus answer = f.next(f.updates);
      // Never older than an update that has been delivered.
      expect(TaskState.TASK_RUNNING, answer.getState());
      expect(id, answer.getTaskId());
      expect(TaskStatus.Reason.REASON_RECONCILIATION, answer.getReason());
      expect(false, answer.hasUuid());
      // Marathon acknowledges these too.
      expect(Status.DRIVER_RUNNING, f.driver.acknowledgeStatusUpdate(answer));

      TaskID unknown = TaskID.newBuilder().setValue("unknown").build();
      f.driver.reconcileTasks(List.of(TaskStatus.newBuilder()
                                          .setTaskId(unknown)
                                          .setState(TaskState.TASK_RUNNING)
                                          .build()));
      expect(unknown, f.await(TaskState.TASK_UNKNOWN).getTaskId());

      f.driver.killTask(id);
      expect(id, f.await(TaskState.TASK_KILLED).getTaskId());
    }
  }

  private void failsOver() throws InterruptedException {
    FrameworkInfo.Builder info = info("a").setFailoverTimeout(3600);
    TestFramework first = new TestFramework(master, info);
    info.setId(first.next(first.registrations).id());
    TaskID id = first.launch("survivor", sleeper()).getTaskId();
    TaskStatus unacknowledged = first.await(TaskState.TASK_RUNNING);
    expect(Status.DRIVER_STOPPED, first.driver.stop(true));

    TestFramework second = new TestFramework(master, info);
    expect(info.getId(), second.next(second.registrations).id());
    TaskStatus again = second.await(TaskState.TASK_RUNNING);
    expect(unacknowledged.getUuid(), again.getUuid());
    second.driver.acknowledgeStatusUpdate(again);

    try (TestFramework third = new TestFramework(master, info)) {
      third.next(third.registrations);
      expect("Framework failed over", second.next(second.errors));
      expect(Status.DRIVER_ABORTED, second.driver.join());
      third.driver.killTask(id);
      expect(id, third.await(TaskState.TASK_KILLED).getTaskId());
    }
  }

  private void talksToExecutor(String command) throws InterruptedException {
    // Not UTF-8, and not a C string.
    ByteString data = ByteString.copyFrom(new byte[] {1, 0, -1, -128});
    ExecutorID id = ExecutorID.newBuilder().setValue("echo").build();
    ExecutorInfo executor =
        ExecutorInfo.newBuilder()
            .setExecutorId(id)
            .setCommand(CommandInfo.newBuilder().setValue(command))
            .addAllResources(TestFramework.smallResources())
            .build();
    try (TestFramework f = new TestFramework(master, info("a"))) {
      TaskInfo task = f.launch(
          "echo", TaskInfo.newBuilder().setExecutor(executor).setData(data));
      TaskStatus running = f.await(TaskState.TASK_RUNNING);
      expect(data, running.getData());
      expect(task.getSlaveId(), running.getSlaveId());
      f.driver.acknowledgeStatusUpdate(running);

      f.driver.sendFrameworkMessage(id, task.getSlaveId(), data.toByteArray());
      RecordingScheduler.Message echo = f.next(f.messages);
      expect(id, echo.executor());
      expect(task.getSlaveId(), echo.agent());
      expect(data, ByteString.copyFrom(echo.data()));

      f.driver.killTask(task.getTaskId());
      TaskStatus killed = f.await(TaskState.TASK_KILLED);
      expect("by the executor", killed.getMessage());
      f.driver.acknowledgeStatusUpdate(killed);

      // The executor throws. Its JVM lives on to choose an exit code.
      f.driver.sendFrameworkMessage(id, task.getSlaveId(), new byte[0]);
      RecordingScheduler.ExecutorExit exit = f.next(f.exits);
      expect(id, exit.executor());
      // A status as from wait(2).
      expect(EchoExecutor.ABORTED << 8, exit.status());
    }
  }

  /** Subscribes as Marathon does. The driver fills in the empty user. */
  private static FrameworkInfo.Builder info(String... roles) {
    return FrameworkInfo.newBuilder()
        .setName("driver-calls")
        .setUser("")
        .setCheckpoint(true)
        .addAllRoles(List.of(roles))
        .addCapabilities(capability(Capability.Type.MULTI_ROLE))
        .addCapabilities(capability(Capability.Type.PARTITION_AWARE))
        .addCapabilities(capability(Capability.Type.REGION_AWARE));
  }

  private static Capability capability(Capability.Type type) {
    return Capability.newBuilder().setType(type).build();
  }

  private static TaskInfo.Builder sleeper() {
    return TaskInfo.newBuilder().setCommand(
        CommandInfo.newBuilder().setValue("exec sleep 600"));
  }

  /**
   * Declines the offer, and returns the next one unanswered. Any other role
   * that wanted offers would get its turn in between.
   */
  private static Offer expectOffersOnlyFor(
      String role, TestFramework f, Offer offer) throws InterruptedException {
    expect(role, role(offer));
    Offer next = decline(f, offer);
    expect(role, role(next));
    return next;
  }

  /** Returns the next offer. */
  private static Offer decline(TestFramework f, Offer offer)
      throws InterruptedException {
    f.driver.declineOffer(offer.getId(), TestFramework.NO_FILTER);
    return f.next(f.offers);
  }

  private static String role(Offer offer) {
    return offer.getAllocationInfo().getRole();
  }

  private static void expect(Object expected, Object actual) {
    if (!Objects.equals(expected, actual)) {
      throw new AssertionError("expected " + expected + ", got " + actual);
    }
  }
}
