// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/libmesos/java.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

#include <map>
#include <mutex>

namespace agora::libmesos {

namespace {

JavaVM* the_vm = nullptr;
jobject the_loader = nullptr;

constexpr jint local_references = 32;

} // namespace

void java::remember_vm(JavaVM* vm, JNIEnv* env, jclass anchor) {
  the_vm = vm;
  const java own{env};
  auto* loader
    = own.call(anchor, "getClassLoader", "()Ljava/lang/ClassLoader;");
  the_loader = own.failed() ? nullptr : env->NewGlobalRef(loader);
}

JNIEnv* java::attach() {
  struct attachment {
    bool is_ours = false;

    ~attachment() {
      if (is_ours)
        the_vm->DetachCurrentThread();
    }
  };

  thread_local attachment own;
  void* env = nullptr;
  if (the_vm->GetEnv(&env, JNI_VERSION_1_6) == JNI_EDETACHED)
    own.is_ours = the_vm->AttachCurrentThreadAsDaemon(&env, nullptr) == JNI_OK;
  return static_cast<JNIEnv*>(env);
}

jclass java::mesos_class(const std::string& name) const {
  // Never destroyed: callbacks may run while the process exits.
  static auto& mutex = *new std::mutex;
  static auto& known = *new std::map<std::string, jclass>;
  if (const std::lock_guard guard{mutex}; known.contains(name) || failed())
    return failed() ? nullptr : known[name];
  auto* type = env_->FindClass("java/lang/Class");
  auto* for_name = env_->GetStaticMethodID(
    type, "forName",
    "(Ljava/lang/String;ZLjava/lang/ClassLoader;)Ljava/lang/Class;");
  auto* found = env_->CallStaticObjectMethod(
    type, for_name, env_->NewStringUTF(("org.apache.mesos." + name).c_str()),
    JNI_FALSE, the_loader);
  if (failed())
    return nullptr;
  const std::lock_guard guard{mutex};
  return known[name] = static_cast<jclass>(env_->NewGlobalRef(found));
}

jfieldID java::find_field(jobject object, const char* name,
                          const std::string& type) const {
  if (failed())
    return nullptr;
  auto* id = env_->GetFieldID(env_->GetObjectClass(object), name, type.c_str());
  env_->ExceptionClear();
  return id;
}

jobject java::field(jobject object, const char* name,
                    const std::string& type) const {
  auto* id = find_field(object, name, type);
  return id != nullptr ? env_->GetObjectField(object, id) : nullptr;
}

bool java::is_usable(jobject object) const {
  if (!failed() && object == nullptr)
    env_->ThrowNew(env_->FindClass("java/lang/NullPointerException"),
                   "an argument of the Mesos driver is null");
  return !failed();
}

jobject java::call(jobject object, const char* method,
                   const char* signature) const {
  if (!is_usable(object))
    return nullptr;
  auto* type = env_->GetObjectClass(object);
  auto* id = env_->GetMethodID(type, method, signature);
  env_->DeleteLocalRef(type);
  return id != nullptr ? env_->CallObjectMethod(object, id) : nullptr;
}

std::string java::bytes(jobject array) const {
  if (!is_usable(array))
    return {};
  auto* typed = static_cast<jbyteArray>(array);
  std::string copy(env_->GetArrayLength(typed), '\0');
  env_->GetByteArrayRegion(typed, 0, static_cast<jsize>(copy.size()),
                           reinterpret_cast<jbyte*>(copy.data()));
  return copy;
}

// JNI's own conversions of strings use a variant of UTF-8.
std::string java::text(jobject string) const {
  if (!is_usable(string))
    return {};
  auto* get_bytes = env_->GetMethodID(env_->GetObjectClass(string), "getBytes",
                                      "(Ljava/lang/String;)[B");
  return bytes(
    env_->CallObjectMethod(string, get_bytes, env_->NewStringUTF("UTF-8")));
}

jobject java::make_text(const std::string& text) const {
  auto* encoded = make_bytes(text);
  if (failed())
    return nullptr;
  auto* type = env_->FindClass("java/lang/String");
  return env_->NewObject(
    type, env_->GetMethodID(type, "<init>", "([BLjava/lang/String;)V"), encoded,
    env_->NewStringUTF("UTF-8"));
}

void java::read(jobject message, google::protobuf::MessageLite& into) const {
  auto* serialized = call(message, "toByteArray", "()[B");
  if (!into.ParseFromString(bytes(serialized)) && !failed())
    env_->ThrowNew(env_->FindClass("java/lang/IllegalArgumentException"),
                   ("an argument is no " + into.GetTypeName()).c_str());
  env_->DeleteLocalRef(serialized);
}

jobject java::make_bytes(const std::string& bytes) const {
  auto size = static_cast<jsize>(bytes.size());
  auto* array = failed() ? nullptr : env_->NewByteArray(size);
  if (array != nullptr)
    env_->SetByteArrayRegion(array, 0, size,
                             reinterpret_cast<const jbyte*>(bytes.data()));
  return array;
}

jobject java::make(const char* type,
                   const google::protobuf::MessageLite& message) const {
  auto* made = mesos_class(std::string{"Protos$"} + type);
  auto* parse = failed() ? nullptr
                         : env_->GetStaticMethodID(
                           made, "parseFrom",
                           signature("[B", std::string{"#"} + type).c_str());
  auto* serialized = make_bytes(message.SerializeAsString());
  auto* object = failed()
                   ? nullptr
                   : env_->CallStaticObjectMethod(made, parse, serialized);
  env_->DeleteLocalRef(serialized);
  return object;
}

jobject java::make_status(v1::Status status) const {
  auto* type = mesos_class("Protos$Status");
  auto* value_of
    = failed() ? nullptr
               : env_->GetStaticMethodID(type, "valueOf",
                                         signature("I", "#Status").c_str());
  return failed() ? nullptr
                  : env_->CallStaticObjectMethod(type, value_of,
                                                 static_cast<jint>(status));
}

jobject java::new_list() const {
  if (failed())
    return nullptr;
  auto* type = env_->FindClass("java/util/ArrayList");
  return env_->NewObject(type, env_->GetMethodID(type, "<init>", "()V"));
}

void java::append(jobject list, jobject item) const {
  if (failed())
    return;
  auto* type = env_->GetObjectClass(list);
  env_->CallBooleanMethod(
    list, env_->GetMethodID(type, "add", "(Ljava/lang/Object;)Z"), item);
  env_->DeleteLocalRef(type);
  env_->DeleteLocalRef(item);
}

std::string java::signature(const std::string& arguments,
                            const std::string& result) {
  auto expand = [](const std::string& type) -> std::string {
    if (type == "#C")
      return "Ljava/util/Collection;";
    return type.starts_with('#')
             ? "Lorg/apache/mesos/Protos$" + type.substr(1) + ";"
             : type;
  };
  std::string text = "(";
  for (const auto& type : split_words(arguments))
    text += expand(type);
  return text + ")" + expand(result);
}

void java::bind(const char* class_name,
                const std::vector<native_method>& methods) const {
  auto* type = mesos_class(class_name);
  for (const auto& method : methods) {
    if (failed())
      return;
    std::string name = method.name;
    auto types = signature(method.arguments, method.result);
    const JNINativeMethod native{name.data(), types.data(), method.function};
    env_->RegisterNatives(type, &native, 1);
    env_->ExceptionClear();
  }
}

callback_target::callback_target(const java& vm, jobject driver,
                                 std::string kind)
  : driver_(vm.env()->NewWeakGlobalRef(driver)), kind_(std::move(kind)) {
  // nop
}

callback_target::~callback_target() {
  if (auto* env = java::attach())
    env->DeleteWeakGlobalRef(driver_);
}

bool callback_target::run(
  const std::function<void(const java&)>& callbacks) const {
  auto* env = java::attach();
  if (env == nullptr)
    return false;
  const java vm{env};
  auto has_frame = env->PushLocalFrame(local_references) == JNI_OK;
  if (has_frame)
    callbacks(vm);
  auto failed = vm.failed();
  if (failed)
    env->ExceptionDescribe();
  if (has_frame)
    env->PopLocalFrame(nullptr);
  return !failed;
}

void callback_target::invoke(const java& vm, const char* method,
                             const std::string& types,
                             std::vector<jvalue> arguments) const {
  auto* env = vm.env();
  auto* driver = vm.failed() ? nullptr : env->NewLocalRef(driver_);
  if (driver == nullptr)
    return;
  auto type = "Lorg/apache/mesos/" + kind_;
  auto* target = vm.field(driver, ascii_lower(kind_).c_str(), type + ";");
  auto* id
    = env->GetMethodID(env->GetObjectClass(target), method,
                       java::signature(type + "Driver; " + types, "V").c_str());
  arguments.insert(arguments.begin(), argument(driver));
  if (id != nullptr)
    env->CallVoidMethodA(target, id, arguments.data());
}

} // namespace agora::libmesos
