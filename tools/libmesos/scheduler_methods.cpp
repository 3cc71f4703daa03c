// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/scheduler_calls.hpp"
#include "tools/libmesos/java.hpp"
#include "tools/libmesos/scheduler_driver.hpp"

#include <spdlog/spdlog.h>

namespace agora::libmesos {

namespace {

using scheduler_call = v1::scheduler::Call;

/// Calls the Scheduler's method for each event.
class scheduler_callbacks {
public:
  scheduler_callbacks(const java& vm, jobject driver)
    : target_(vm, driver, "Scheduler") {
    // nop
  }

  bool deliver(const v1::scheduler::Event& event) {
    return target_.run([&](const java& vm) {
      call_back(vm, event);
    });
  }

private:
  void call_back(const java& vm, const v1::scheduler::Event& event) {
    using wire = v1::scheduler::Event;
    auto made = [&](const char* type, const auto& message) {
      return argument(vm.make(type, message));
    };
    const auto& failure = event.failure();
    switch (event.type()) {
      case wire::SUBSCRIBED: {
        is_connected_ = true;
        auto master = made("MasterInfo", event.subscribed().master_info());
        if (std::exchange(has_registered_, true))
          return target_.invoke(vm, "reregistered", "#MasterInfo", {master});
        return target_.invoke(
          vm, "registered", "#FrameworkID #MasterInfo",
          {made("FrameworkID", event.subscribed().framework_id()), master});
      }
      case wire::UNKNOWN:
        if (std::exchange(is_connected_, false))
          target_.invoke(vm, "disconnected", "");
        return;
      case wire::OFFERS:
        return target_.invoke(
          vm, "resourceOffers", "Ljava/util/List;",
          {argument(vm.make_list("Offer", event.offers().offers()))});
      case wire::RESCIND:
        return target_.invoke(vm, "offerRescinded", "#OfferID",
                              {made("OfferID", event.rescind().offer_id())});
      case wire::UPDATE:
        return target_.invoke(vm, "statusUpdate", "#TaskStatus",
                              {made("TaskStatus", event.update().status())});
      case wire::MESSAGE:
        return target_.invoke(
          vm, "frameworkMessage", "#ExecutorID #SlaveID [B",
          {made("ExecutorID", event.message().executor_id()),
           made("SlaveID", event.message().agent_id()),
           argument(vm.make_bytes(event.message().data()))});
      case wire::FAILURE:
        if (!failure.has_executor_id())
          return target_.invoke(vm, "slaveLost", "#SlaveID",
                                {made("SlaveID", failure.agent_id())});
        return target_.invoke(vm, "executorLost", "#ExecutorID #SlaveID I",
                              {made("ExecutorID", failure.executor_id()),
                               made("SlaveID", failure.agent_id()),
                               {.i = failure.status()}});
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
  bool is_connected_ = false;
};

void initialize_scheduler(JNIEnv* env, jobject self) {
  const java vm{env};
  scheduler_driver::settings with;
  vm.read(
    vm.field(self, "framework", "Lorg/apache/mesos/Protos$FrameworkInfo;"),
    with.info);
  with.masters = vm.text(vm.field(self, "master", "Ljava/lang/String;"));
  if (auto* id = vm.find_field(self, "implicitAcknowledgements", "Z"))
    with.implicit_acknowledgements
      = env->GetBooleanField(self, id) != JNI_FALSE;
  if (auto* roles = vm.field(self, "suppressedRoles", "Ljava/util/Collection;"))
    vm.for_each(roles, [&](jobject role) {
      with.suppressed_roles.push_back(vm.text(role));
    });
  shared_system();
  if (auto* credential
      = vm.field(self, "credential", "Lorg/apache/mesos/Protos$Credential;"))
    vm.read(credential, with.credential);
  if (!vm.failed())
    set_driver(
      vm, self,
      std::make_shared<scheduler_driver>(
        std::move(with),
        std::bind_front(&scheduler_callbacks::deliver,
                        std::make_shared<scheduler_callbacks>(vm, self))));
}

void finalize_scheduler(JNIEnv* env, jobject self) {
  if (auto* driver = driver_of<scheduler_driver>(java{env}, self))
    (*driver)->abort();
  set_driver<scheduler_driver>(java{env}, self, nullptr);
}

jobject stop_scheduler(JNIEnv* env, jobject self, jboolean failover) {
  return with_driver<scheduler_driver>(
    java{env}, self, [&](scheduler_driver& driver) {
      return driver.stop(failover != JNI_FALSE);
    });
}

/// Sends the call that `Make` builds of the method's arguments.
template <scheduler_call::Type Type, auto Make, class... Arguments>
jobject send_call(JNIEnv* env, jobject self, Arguments... arguments) {
  const java vm{env};
  scheduler_call call;
  call.set_type(Type);
  Make(vm, call, arguments...);
  return with_driver<scheduler_driver>(vm, self, [&](scheduler_driver& driver) {
    return call.has_type() ? driver.send(std::move(call))
                           : driver.current_status();
  });
}

template <scheduler_call::Type Type, auto Make, class... Arguments>
void* native_for(void (* /*types*/)(const java&, scheduler_call&,
                                    Arguments...)) {
  return as_native(&send_call<Type, Make, Arguments...>);
}

template <scheduler_call::Type Type, auto Make>
void* sends() {
  return native_for<Type, Make>(Make);
}

void read_filters(const java& vm, jobject filters, v1::Filters& into) {
  if (filters != nullptr)
    vm.read(filters, into);
}

void add_launch(const java& vm, scheduler_call& call, jobject tasks,
                jobject filters) {
  auto& accept = *call.mutable_accept();
  read_filters(vm, filters, *accept.mutable_filters());
  auto& operation = *accept.add_operations();
  operation.set_type(v1::Offer::Operation::LAUNCH);
  vm.read(tasks, *operation.mutable_launch()->mutable_task_infos());
  // Without tasks it is a decline.
  if (operation.launch().task_infos().empty())
    accept.clear_operations();
}

void launch_on_one(const java& vm, scheduler_call& call, jobject offer,
                   jobject tasks, jobject filters) {
  vm.read(offer, *call.mutable_accept()->add_offer_ids());
  add_launch(vm, call, tasks, filters);
}

void launch_on_many(const java& vm, scheduler_call& call, jobject offers,
                    jobject tasks, jobject filters) {
  vm.read(offers, *call.mutable_accept()->mutable_offer_ids());
  add_launch(vm, call, tasks, filters);
}

void accept_offers(const java& vm, scheduler_call& call, jobject offers,
                   jobject operations, jobject filters) {
  vm.read(offers, *call.mutable_accept()->mutable_offer_ids());
  vm.read(operations, *call.mutable_accept()->mutable_operations());
  read_filters(vm, filters, *call.mutable_accept()->mutable_filters());
}

void decline_offer(const java& vm, scheduler_call& call, jobject offer,
                   jobject filters) {
  vm.read(offer, *call.mutable_decline()->add_offer_ids());
  read_filters(vm, filters, *call.mutable_decline()->mutable_filters());
}

void kill_task(const java& vm, scheduler_call& call, jobject task) {
  vm.read(task, *call.mutable_kill()->mutable_task_id());
}

void for_all_roles(const java& /*vm*/, scheduler_call& /*call*/) {
  // nop
}

void for_roles(const java& vm, scheduler_call& call, jobject roles) {
  auto& list = call.type() == scheduler_call::REVIVE
                 ? *call.mutable_revive()->mutable_roles()
                 : *call.mutable_suppress()->mutable_roles();
  vm.read(roles, list);
  // Here, an empty list does not mean all roles.
  if (list.empty())
    call.clear_type();
}

void acknowledge(const java& vm, scheduler_call& call, jobject status) {
  v1::TaskStatus update;
  vm.read(status, update);
  call = update.has_uuid() && update.has_agent_id() ? calls::acknowledge(update)
                                                    : scheduler_call{};
}

void send_message(const java& vm, scheduler_call& call, jobject executor,
                  jobject agent, jobject data) {
  vm.read(executor, *call.mutable_message()->mutable_executor_id());
  vm.read(agent, *call.mutable_message()->mutable_agent_id());
  call.mutable_message()->set_data(vm.bytes(data));
}

void reconcile_tasks(const java& vm, scheduler_call& call, jobject statuses) {
  auto& asked = *call.mutable_reconcile();
  vm.for_each(statuses, [&](jobject status) {
    v1::TaskStatus known;
    vm.read(status, known);
    auto& task = *asked.add_tasks();
    *task.mutable_task_id() = known.task_id();
    if (known.has_agent_id())
      *task.mutable_agent_id() = known.agent_id();
  });
}

void request_resources(const java& vm, scheduler_call& call, jobject requests) {
  vm.read(requests, *call.mutable_request()->mutable_requests());
}

void update_framework(const java& vm, scheduler_call& call, jobject info,
                      jobject suppressed) {
  auto& update = *call.mutable_update_framework();
  vm.read(info, *update.mutable_framework_info());
  complete_info(*update.mutable_framework_info());
  vm.read(suppressed, *update.mutable_suppressed_roles());
}

void update_with_constraints(const java& vm, scheduler_call& call, jobject info,
                             jobject suppressed, jobject constraints) {
  update_framework(vm, call, info, suppressed);
  vm.read(constraints,
          *call.mutable_update_framework()->mutable_offer_constraints());
}

} // namespace

void bind_scheduler_driver(const java& vm) {
  using wire = scheduler_call;
  using driver = scheduler_driver;
  vm.bind(
    "MesosSchedulerDriver",
    {
      {"initialize", "", as_native(initialize_scheduler), "V"},
      {"finalize", "", as_native(finalize_scheduler), "V"},
      {"start", "", as_native(forward_to<driver, &driver::start>)},
      {"abort", "", as_native(forward_to<driver, &driver::abort>)},
      {"join", "", as_native(forward_to<driver, &driver::join>)},
      {"stop", "Z", as_native(stop_scheduler)},
      {"launchTasks", "#OfferID #C #Filters",
       sends<wire::ACCEPT, launch_on_one>()},
      {"launchTasks", "#C #C #Filters", sends<wire::ACCEPT, launch_on_many>()},
      {"acceptOffers", "#C #C #Filters", sends<wire::ACCEPT, accept_offers>()},
      {"declineOffer", "#OfferID #Filters",
       sends<wire::DECLINE, decline_offer>()},
      {"killTask", "#TaskID", sends<wire::KILL, kill_task>()},
      {"reviveOffers", "", sends<wire::REVIVE, for_all_roles>()},
      {"reviveOffers", "#C", sends<wire::REVIVE, for_roles>()},
      {"suppressOffers", "", sends<wire::SUPPRESS, for_all_roles>()},
      {"suppressOffers", "#C", sends<wire::SUPPRESS, for_roles>()},
      {"acknowledgeStatusUpdate", "#TaskStatus",
       sends<wire::ACKNOWLEDGE, acknowledge>()},
      {"sendFrameworkMessage", "#ExecutorID #SlaveID [B",
       sends<wire::MESSAGE, send_message>()},
      {"reconcileTasks", "#C", sends<wire::RECONCILE, reconcile_tasks>()},
      {"requestResources", "#C", sends<wire::REQUEST, request_resources>()},
      {"updateFramework", "#FrameworkInfo #C",
       sends<wire::UPDATE_FRAMEWORK, update_framework>()},
      {"updateFrameworkWithConstraints",
       "#FrameworkInfo #C Lorg/apache/mesos/scheduler/Protos$OfferConstraints;",
       sends<wire::UPDATE_FRAMEWORK, update_with_constraints>()},
    });
}

} // namespace agora::libmesos
