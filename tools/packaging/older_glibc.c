// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// What the archive's programs and libraries call, and glibc 2.31 lacks. For
// x86-64. It is loaded after the C library, so a newer one's functions win.
#define _GNU_SOURCE
#include <sys/random.h>
#include <sys/syscall.h>

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

// From lower_glibc.py: the moved functions, and texts of signals and errors.
#include "generated.h"

#define SYSTEM_CALL(name, call)                                                \
  int name(long a, long b, long c, long d, long e) {                           \
    return (int)syscall(SYS_##call, a, b, c, d, e);                            \
  }
// On x86-64, the kernel's struct stat is the C library's.
SYSTEM_CALL(stat, stat)
SYSTEM_CALL(stat64, stat)
SYSTEM_CALL(lstat, lstat)
SYSTEM_CALL(fstat, fstat)
SYSTEM_CALL(fstat64, fstat)
SYSTEM_CALL(fstatat, newfstatat)
SYSTEM_CALL(mknod, mknod)
SYSTEM_CALL(mknodat, mknodat)
SYSTEM_CALL(mount_setattr, mount_setattr)
SYSTEM_CALL(move_mount, move_mount)
SYSTEM_CALL(open_tree, open_tree)

char __libc_single_threaded = 0;

void arc4random_buf(void* buffer, size_t bytes) {
  for (char* at = buffer; bytes > 0;) {
    ssize_t got = getrandom(at, bytes, 0);
    if (got < 0 && errno != EINTR)
      abort();
    at += got > 0 ? got : 0;
    bytes -= got > 0 ? got : 0;
  }
}

uint32_t arc4random(void) {
  uint32_t number = 0;
  arc4random_buf(&number, sizeof number);
  return number;
}

/// Above every open descriptor, with room for those that other threads open.
static long descriptors_end(void) {
  long end = sysconf(_SC_OPEN_MAX), slots = 0;
  FILE* status = fopen("/proc/self/status", "re");
  for (char line[256]; status && fgets(line, sizeof line, status);)
    if (sscanf(line, "FDSize: %ld", &slots) == 1 && 2 * slots < end)
      end = 2 * slots;
  if (status)
    fclose(status);
  return end;
}

void closefrom(int first) {
  for (long end = descriptors_end(); first < end; ++first)
    close(first);
}

int posix_spawn_file_actions_addclosefrom_np(posix_spawn_file_actions_t* all,
                                             int first) {
  int error = 0;
  for (long end = descriptors_end(); first < end && error == 0; ++first)
    error = posix_spawn_file_actions_addclose(all, first);
  return error;
}

#define TEXT_OF(name)                                                          \
  const char* name(int number) {                                               \
    size_t count = sizeof name##_texts / sizeof *name##_texts;                 \
    return (size_t)number < count ? name##_texts[number] : NULL;               \
  }
TEXT_OF(sigabbrev_np)
TEXT_OF(sigdescr_np)
TEXT_OF(strerrordesc_np)

static int find_frames(struct dl_phdr_info* object, size_t size, void* data) {
  struct dl_find_object* wanted = data;
  uintptr_t address = (uintptr_t)wanted->dlfo_map_start - object->dlpi_addr;
  int is_within = 0;
  wanted->dlfo_eh_frame = NULL;
  for (int i = 0; i < object->dlpi_phnum; ++i) {
    const Elf64_Phdr* part = &object->dlpi_phdr[i];
    if (part->p_type == PT_LOAD && address - part->p_vaddr < part->p_memsz)
      is_within = 1;
    if (part->p_type == PT_GNU_EH_FRAME)
      wanted->dlfo_eh_frame = (void*)(object->dlpi_addr + part->p_vaddr);
  }
  return is_within;
}

/// For libgcc's unwinder, which reads only `dlfo_eh_frame`.
int _dl_find_object(void* address, struct dl_find_object* found) {
  *found = (struct dl_find_object){.dlfo_map_start = address};
  return dl_iterate_phdr(find_frames, found) ? 0 : -1;
}

typedef void initializer(int, char**, char**);

static void run_constructors(int count, char** words, char** environment) {
  struct link_map* program = NULL;
  dlinfo(dlopen(NULL, RTLD_LAZY), RTLD_DI_LINKMAP, &program);
  Elf64_Xword values[DT_NUM] = {0};
  for (const Elf64_Dyn* entry = program->l_ld; entry->d_tag != DT_NULL; ++entry)
    if (entry->d_tag < DT_NUM)
      values[entry->d_tag] = entry->d_un.d_val;
  if (values[DT_INIT] != 0)
    ((initializer*)(program->l_addr + values[DT_INIT]))(count, words,
                                                        environment);
  initializer** all = (initializer**)(program->l_addr + values[DT_INIT_ARRAY]);
  for (size_t i = 0; i < values[DT_INIT_ARRAYSZ] / sizeof *all; ++i)
    all[i](count, words, environment);
}

int older_start_main(void*, int, char**, initializer*, void*, void*, void*);
__asm__(".symver older_start_main, __libc_start_main@GLIBC_2.2.5");

/// Before 2.34, a program had to bring the code that runs its constructors.
int __libc_start_main(void* start, int count, char** words, void* init,
                      void* fini, void* loader_fini, void* stack_end) {
  return older_start_main(start, count, words, run_constructors, fini,
                          loader_fini, stack_end);
}
