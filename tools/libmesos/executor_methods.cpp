// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/libmesos/executor_driver.hpp"
#include "tools/libmesos/java.hpp"

namespace agora::libmesos {

namespace {

/// Calls the Executor's method for each event.
class executor_callbacks {
public:
  executor_callbacks(const java& vm, jobject driver)
    : target_(vm, driver, "Executor") {
    // nop
  }

  bool deliver(const v1::executor::Event& event) {
    return target_.run([&](const java& vm) {
      call_back(vm, event);
    });
  }

private:
  void call_back(const java& vm, const v1::executor::Event& event) {
    using wire = v1::executor::Event;
    auto made = [&](const char* type, const auto& message) {
      return argument(vm.make(type, message));
    };
    const auto& subscribed = event.subscribed();
    switch (event.type()) {
      case wire::SUBSCRIBED: {
        auto agent = made("SlaveInfo", subscribed.agent_info());
        if (std::exchange(has_registered_, true))
          return target_.invoke(vm, "reregistered", "#SlaveInfo", {agent});
        return target_.invoke(
          vm, "registered", "#ExecutorInfo #FrameworkInfo #SlaveInfo",
          {made("ExecutorInfo", subscribed.executor_info()),
           made("FrameworkInfo", subscribed.framework_info()), agent});
      }
      case wire::UNKNOWN:
        return target_.invoke(vm, "disconnected", "");
      case wire::LAUNCH:
        return target_.invoke(vm, "launchTask", "#TaskInfo",
                              {made("TaskInfo", event.launch().task())});
      case wire::KILL:
        return target_.invoke(vm, "killTask", "#TaskID",
                              {made("TaskID", event.kill().task_id())});
      case wire::MESSAGE:
        return target_.invoke(
          vm, "frameworkMessage", "[B",
          {argument(vm.make_bytes(event.message().data()))});
      case wire::SHUTDOWN:
        return target_.invoke(vm, "shutdown", "");
      case wire::ERROR:
        return target_.invoke(
          vm, "error", "Ljava/lang/String;",
          {argument(vm.make_text(event.error().message()))});
      default:
        return; // This API has no callback for it.
    }
  }

  callback_target target_;
  bool has_registered_ = false;
};

void initialize_executor(JNIEnv* env, jobject self) {
  const java vm{env};
  set_driver(vm, self,
             std::make_shared<executor_driver>(std::bind_front(
               &executor_callbacks::deliver,
               std::make_shared<executor_callbacks>(vm, self))));
}

void finalize_executor(JNIEnv* env, jobject self) {
  if (auto* driver = driver_of<executor_driver>(java{env}, self))
    (*driver)->abort();
  set_driver<executor_driver>(java{env}, self, nullptr);
}

jobject send_to_agent(const java& vm, jobject self, v1::executor::Call call) {
  return with_driver<executor_driver>(vm, self, [&](executor_driver& driver) {
    return driver.send(std::move(call));
  });
}

jobject send_update(JNIEnv* env, jobject self, jobject status) {
  v1::executor::Call call;
  call.set_type(v1::executor::Call::UPDATE);
  auto& update = *call.mutable_update()->mutable_status();
  java{env}.read(status, update);
  // The driver sets its own: executors reuse a status for the next one.
  update.clear_uuid();
  update.clear_timestamp();
  return send_to_agent(java{env}, self, std::move(call));
}

jobject send_to_scheduler(JNIEnv* env, jobject self, jobject data) {
  v1::executor::Call call;
  call.set_type(v1::executor::Call::MESSAGE);
  call.mutable_message()->set_data(java{env}.bytes(data));
  return send_to_agent(java{env}, self, std::move(call));
}

} // namespace

void bind_executor_driver(const java& vm) {
  using driver = executor_driver;
  vm.bind("MesosExecutorDriver",
          {
            {"initialize", "", as_native(initialize_executor), "V"},
            {"finalize", "", as_native(finalize_executor), "V"},
            {"start", "", as_native(forward_to<driver, &driver::start>)},
            {"stop", "", as_native(forward_to<driver, &driver::stop>)},
            {"abort", "", as_native(forward_to<driver, &driver::abort>)},
            {"join", "", as_native(forward_to<driver, &driver::join>)},
            {"sendStatusUpdate", "#TaskStatus", as_native(send_update)},
            {"sendFrameworkMessage", "[B", as_native(send_to_scheduler)},
          });
}

} // namespace agora::libmesos
