// own-kernel/boot preloads this library into user-mode Linux 6.1, which would panic on a processor
// with AMX. That kernel restores a process's registers from 2,696 bytes, but the host accepts only
// an XSAVE area of the full size. The missing part holds the AMX registers, which no process of a
// node may use, so zeros take its place.
#define _GNU_SOURCE
#include <cpuid.h>
#include <dlfcn.h>
#include <elf.h>
#include <linux/ptrace.h>
#include <string.h>
#include <sys/uio.h>

static long (*real_ptrace)(int, pid_t, void*, void*);
static unsigned full_size;
static char area[65536];  // The kernel's stacks are too small for it, and only one thread restores
                          // registers.

__attribute__((constructor)) static void prepare(void) {
  unsigned unused;
  real_ptrace = dlsym(RTLD_NEXT, "ptrace");
  __get_cpuid_count(0xd, 0, &unused, &full_size, &unused, &unused);
}

long ptrace(int request, pid_t pid, void* address, void* data) {
  const struct iovec* given = data;
  if (request != PTRACE_SETREGSET || address != (void*)NT_X86_XSTATE ||
      given->iov_len >= full_size || full_size > sizeof area) {
    return real_ptrace(request, pid, address, data);
  }
  memcpy(area, given->iov_base, given->iov_len);
  struct iovec padded = {area, full_size};
  return real_ptrace(request, pid, address, &padded);
}
