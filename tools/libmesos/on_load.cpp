// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/libmesos/java.hpp"

namespace agora::libmesos {

namespace {

jobject library_version(JNIEnv* env, jclass /*library*/) {
  auto* type = java{env}.mesos_class("MesosNativeLibrary$Version");
  auto* make
    = type != nullptr ? env->GetMethodID(type, "<init>", "(JJJ)V") : nullptr;
  return make != nullptr
           ? env->NewObject(type, make, jlong{1}, jlong{11}, jlong{0})
           : nullptr;
}

} // namespace

// NOLINTNEXTLINE(readability-identifier-naming): the JVM calls it by this name.
extern "C" JNIEXPORT jint JNI_OnLoad(JavaVM* jvm, void* /*reserved*/) {
  void* raw = nullptr;
  if (jvm->GetEnv(&raw, JNI_VERSION_1_6) != JNI_OK)
    return JNI_ERR;
  auto* env = static_cast<JNIEnv*>(raw);
  auto* library = env->FindClass("org/apache/mesos/MesosNativeLibrary");
  auto* loaded = library != nullptr
                   ? env->GetStaticFieldID(library, "loaded", "Z")
                   : nullptr;
  if (loaded == nullptr)
    return JNI_ERR;
  env->SetStaticBooleanField(library, loaded, JNI_TRUE);
  java::remember_vm(jvm, env, library);
  const java vm{env};
  vm.bind("MesosNativeLibrary",
          {{"_version", "", as_native(library_version),
            "Lorg/apache/mesos/MesosNativeLibrary$Version;"}});
  bind_scheduler_driver(vm);
  bind_executor_driver(vm);
  return vm.failed() ? JNI_ERR : JNI_VERSION_1_6;
}

} // namespace agora::libmesos
