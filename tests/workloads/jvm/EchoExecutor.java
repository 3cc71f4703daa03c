// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

import org.apache.mesos.Executor;
import org.apache.mesos.ExecutorDriver;
import org.apache.mesos.MesosExecutorDriver;
import org.apache.mesos.Protos.ExecutorInfo;
import org.apache.mesos.Protos.FrameworkInfo;
import org.apache.mesos.Protos.SlaveInfo;
import org.apache.mesos.Protos.Status;
import org.apache.mesos.Protos.TaskID;
import org.apache.mesos.Protos.TaskInfo;
import org.apache.mesos.Protos.TaskState;
import org.apache.mesos.Protos.TaskStatus;

/** Returns task data and messages. An empty message makes it throw. */
final class EchoExecutor implements Executor {
  /** The exit code after run() has returned DRIVER_ABORTED. */
  static final int ABORTED = 42;

  public static void main(String[] args) {
    Status status = new MesosExecutorDriver(new EchoExecutor()).run();
    System.exit(status == Status.DRIVER_ABORTED ? ABORTED : 0);
  }

  @Override
  public void launchTask(ExecutorDriver driver, TaskInfo task) {
    driver.sendStatusUpdate(TaskStatus.newBuilder()
                                .setTaskId(task.getTaskId())
                                .setState(TaskState.TASK_RUNNING)
                                .setData(task.getData())
                                .build());
  }

  @Override
  public void killTask(ExecutorDriver driver, TaskID id) {
    driver.sendStatusUpdate(TaskStatus.newBuilder()
                                .setTaskId(id)
                                .setState(TaskState.TASK_KILLED)
                                .setMessage("by the executor")
                                .build());
  }

  @Override
  public void frameworkMessage(ExecutorDriver driver, byte[] data) {
    if (data.length == 0) {
      throw new IllegalStateException("thrown on purpose");
    }
    driver.sendFrameworkMessage(data);
  }

  @Override
  public void registered(ExecutorDriver driver, ExecutorInfo executor,
      FrameworkInfo framework, SlaveInfo agent) {}

  @Override
  public void reregistered(ExecutorDriver driver, SlaveInfo agent) {}

  @Override
  public void disconnected(ExecutorDriver driver) {}

  @Override
  public void shutdown(ExecutorDriver driver) {}

  @Override
  public void error(ExecutorDriver driver, String message) {}
}
