// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.mesos.Protos.ExecutorID;
import org.apache.mesos.Protos.FrameworkID;
import org.apache.mesos.Protos.MasterInfo;
import org.apache.mesos.Protos.Offer;
import org.apache.mesos.Protos.OfferID;
import org.apache.mesos.Protos.SlaveID;
import org.apache.mesos.Protos.TaskStatus;
import org.apache.mesos.Scheduler;
import org.apache.mesos.SchedulerDriver;

/** Queues the arguments of callbacks, for a test on another thread. */
class RecordingScheduler implements Scheduler {
  record Registration(FrameworkID id, MasterInfo master) {}

  record Message(ExecutorID executor, SlaveID agent, byte[] data) {}

  record ExecutorExit(ExecutorID executor, int status) {}

  final BlockingQueue<Registration> registrations = new LinkedBlockingQueue<>();
  final BlockingQueue<Offer> offers = new LinkedBlockingQueue<>();
  final BlockingQueue<OfferID> rescinded = new LinkedBlockingQueue<>();
  final BlockingQueue<TaskStatus> updates = new LinkedBlockingQueue<>();
  final BlockingQueue<Message> messages = new LinkedBlockingQueue<>();
  final BlockingQueue<ExecutorExit> exits = new LinkedBlockingQueue<>();
  final BlockingQueue<String> errors = new LinkedBlockingQueue<>();

  /** Waits for the next callback of one kind. */
  <T> T next(BlockingQueue<T> queue) throws InterruptedException {
    T value = queue.poll(60, TimeUnit.SECONDS);
    if (value == null) {
      throw new AssertionError(
          "no callback; errors: " + errors + ", updates: " + updates);
    }
    return value;
  }

  @Override
  public void registered(
      SchedulerDriver driver, FrameworkID id, MasterInfo master) {
    registrations.add(new Registration(id, master));
  }

  @Override
  public void resourceOffers(SchedulerDriver driver, List<Offer> received) {
    offers.addAll(received);
  }

  @Override
  public void offerRescinded(SchedulerDriver driver, OfferID id) {
    rescinded.add(id);
  }

  @Override
  public void statusUpdate(SchedulerDriver driver, TaskStatus status) {
    updates.add(status);
  }

  @Override
  public void frameworkMessage(
      SchedulerDriver driver, ExecutorID executor, SlaveID agent, byte[] data) {
    messages.add(new Message(executor, agent, data));
  }

  @Override
  public void executorLost(
      SchedulerDriver driver, ExecutorID executor, SlaveID agent, int status) {
    exits.add(new ExecutorExit(executor, status));
  }

  @Override
  public void error(SchedulerDriver driver, String message) {
    errors.add(message);
  }

  @Override
  public void reregistered(SchedulerDriver driver, MasterInfo master) {}

  @Override
  public void disconnected(SchedulerDriver driver) {}

  @Override
  public void slaveLost(SchedulerDriver driver, SlaveID agent) {}
}
