// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/v1/frameworks.pb.h"

#include <functional>
#include <jni.h>
#include <memory>
#include <string>
#include <vector>

namespace agora::libmesos {

/// JNI on one thread. Messages cross as bytes: those of Mesos' v0 API have the
/// field numbers of v1. After a Java exception, every function does nothing and
/// returns an empty value, so callers check `failed` once, at the end.
class java {
public:
  explicit java(JNIEnv* env) : env_(env) {
    // nop
  }

  /// Remembers the JVM, and the class loader of `anchor`: a native thread's own
  /// loader does not see the application's classes.
  static void remember_vm(JavaVM* vm, JNIEnv* env, jclass anchor);

  /// Attaches the calling thread as a daemon, until it ends. Null if the JVM is
  /// shutting down.
  static JNIEnv* attach();

  JNIEnv* env() const {
    return env_;
  }

  bool failed() const {
    return env_->ExceptionCheck() != JNI_FALSE;
  }

  /// A class of org.apache.mesos, such as "Protos$Offer". Does not initialize
  /// it.
  jclass mesos_class(const std::string& name) const;

  /// Null if `object` has no such field, as in older jars.
  jfieldID find_field(jobject object, const char* name,
                      const std::string& type) const;
  jobject field(jobject object, const char* name,
                const std::string& type) const;

  /// Calls a method that returns an object.
  jobject call(jobject object, const char* method, const char* signature) const;

  /// These throw NullPointerException for null.
  std::string bytes(jobject array) const;
  std::string text(jobject string) const;
  void read(jobject message, google::protobuf::MessageLite& into) const;

  /// Visits the items of a java.util.Collection.
  template <class Visitor>
  void for_each(jobject collection, Visitor visit) const {
    auto* items = static_cast<jobjectArray>(
      call(collection, "toArray", "()[Ljava/lang/Object;"));
    for (jsize i = 0; !failed() && i < env_->GetArrayLength(items); ++i) {
      auto* item = env_->GetObjectArrayElement(items, i);
      visit(item);
      env_->DeleteLocalRef(item);
    }
  }

  template <class Message>
  void read(jobject collection,
            google::protobuf::RepeatedPtrField<Message>& into) const {
    for_each(collection, [&](jobject item) {
      if constexpr (std::is_same_v<Message, std::string>)
        *into.Add() = text(item);
      else
        read(item, *into.Add());
    });
  }

  jobject make_bytes(const std::string& bytes) const;
  jobject make_text(const std::string& text) const;
  jobject make_status(v1::Status status) const;

  /// @param type The name of its class in Protos: "SlaveID".
  jobject make(const char* type,
               const google::protobuf::MessageLite& message) const;

  template <class Message>
  jobject
  make_list(const char* type,
            const google::protobuf::RepeatedPtrField<Message>& messages) const {
    auto* list = new_list();
    for (const auto& message : messages)
      append(list, make(type, message));
    return list;
  }

  struct native_method {
    const char* name;
    /// "#Offer" stands for that class of Protos, and "#C" for Collection.
    std::string arguments;
    void* function;
    const char* result = "#Status";
  };

  /// Skips the methods that the jar lacks.
  void bind(const char* class_name,
            const std::vector<native_method>& methods) const;

  /// The JVM's form of what native_method::arguments has, items apart by
  /// spaces.
  static std::string signature(const std::string& arguments,
                               const std::string& result);

private:
  /// False if an exception is pending. Null throws one.
  bool is_usable(jobject object) const;
  jobject new_list() const;
  void append(jobject list, jobject item) const;

  JNIEnv* env_;
};

/// The Java object of a driver, and its Scheduler or Executor, for callbacks.
class callback_target {
public:
  /// @param kind "Scheduler" or "Executor".
  callback_target(const java& vm, jobject driver, std::string kind);

  callback_target(const callback_target&) = delete;
  callback_target& operator=(const callback_target&) = delete;
  ~callback_target();

  /// Runs `callbacks` with a local frame.
  /// @returns false after an exception, which it prints and clears.
  bool run(const std::function<void(const java&)>& callbacks) const;

  /// Calls a method whose first argument is the driver.
  void invoke(const java& vm, const char* method, const std::string& types,
              std::vector<jvalue> arguments = {}) const;

private:
  /// Weak, so that the driver can be finalized.
  jweak driver_;
  std::string kind_;
};

inline jvalue argument(jobject object) {
  return {.l = object};
}

/// The native driver of a Java object is kept in its field `__driver`.
template <class Driver>
std::shared_ptr<Driver>* driver_of(const java& vm, jobject self) {
  auto* id = vm.find_field(self, "__driver", "J");
  if (id == nullptr)
    return nullptr;
  auto address = vm.env()->GetLongField(self, id);
  // NOLINTNEXTLINE(performance-no-int-to-ptr): Java has no pointers.
  return reinterpret_cast<std::shared_ptr<Driver>*>(address);
}

template <class Driver>
void set_driver(const java& vm, jobject self, std::shared_ptr<Driver> driver) {
  auto* id = vm.find_field(self, "__driver", "J");
  if (id == nullptr)
    return;
  delete driver_of<Driver>(vm, self);
  vm.env()->SetLongField(self, id,
                         driver ? reinterpret_cast<jlong>(
                           new std::shared_ptr<Driver>{std::move(driver)})
                                : 0);
}

/// Returns the Status of `action(driver)`, unless an exception is pending.
template <class Driver, class Action>
jobject with_driver(const java& vm, jobject self, Action action) {
  auto* driver = driver_of<Driver>(vm, self);
  return vm.make_status(driver != nullptr ? std::invoke(action, **driver)
                                          : v1::DRIVER_ABORTED);
}

/// The native method for a member function without arguments.
template <class Driver, auto Member>
jobject forward_to(JNIEnv* env, jobject self) {
  return with_driver<Driver>(java{env}, self, Member);
}

void bind_scheduler_driver(const java& vm);
void bind_executor_driver(const java& vm);

template <class Function>
void* as_native(Function* function) {
  return reinterpret_cast<void*>(function);
}

} // namespace agora::libmesos
