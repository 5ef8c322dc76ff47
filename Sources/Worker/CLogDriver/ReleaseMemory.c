// Before any code runs, the dynamic loader relocates the pointers in the data of the program and its libraries. That
// gives each process a private copy of about 3 MiB, which the log driver never reads. MADV_DONTNEED drops the copy, so
// that the pages have the file's contents again.
//
// Code and strings stay valid, and so do the tables through which functions are found and called. All other data is
// lost, except the C library's. Code that runs in the driver must therefore call no other library, and have no writable
// global and no constant that holds a pointer, such as an array of strings.

#define _GNU_SOURCE
#include "ReleaseMemory.h"

#include <link.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

struct range {
  uintptr_t start;
  uintptr_t end;
};

/// Returns an empty range if the object has no such segment.
static struct range find_segment(const struct dl_phdr_info *object, uint32_t type) {
  for (int index = 0; index < object->dlpi_phnum; index++) {
    const ElfW(Phdr) *segment = &object->dlpi_phdr[index];
    uintptr_t start = object->dlpi_addr + segment->p_vaddr;
    if (segment->p_type == type) return (struct range){start, start + segment->p_memsz};
  }
  return (struct range){0, 0};
}

/// Returns `.got.plt`: three entries for the loader, and one for each imported function.
static struct range find_function_table(const ElfW(Dyn) *dynamic) {
  uintptr_t start = 0;
  size_t entries = 3;
  for (; dynamic->d_tag != DT_NULL; dynamic++) {
    // glibc has added the object's base address.
    if (dynamic->d_tag == DT_PLTGOT) start = dynamic->d_un.d_ptr;
    if (dynamic->d_tag == DT_PLTRELSZ) entries += dynamic->d_un.d_val / sizeof(ElfW(Rela));
  }
  return (struct range){start, start + entries * sizeof(void *)};
}

/// Drops the object's pages of data that lie wholly between two addresses.
static void release_between(const struct dl_phdr_info *object, uintptr_t from, uintptr_t to) {
  uintptr_t page = (uintptr_t)getpagesize();
  for (int index = 0; index < object->dlpi_phnum; index++) {
    const ElfW(Phdr) *segment = &object->dlpi_phdr[index];
    if (segment->p_type != PT_LOAD || segment->p_flags & PF_X) continue;
    uintptr_t base = object->dlpi_addr + segment->p_vaddr;
    uintptr_t start = roundup(MAX(from, base), page);
    uintptr_t end = MIN(to, base + segment->p_filesz) / page * page;
    if (start < end) madvise((void *)start, end - start, MADV_DONTNEED);
  }
}

static void release_object(const struct dl_phdr_info *object) {
  struct range dynamic = find_segment(object, PT_DYNAMIC);
  struct range relro = find_segment(object, PT_GNU_RELRO);
  // lld, gold and GNU ld all put `.got` between `.dynamic` and the end of RELRO, and `.got.plt` after `.dynamic`.
  // With any other layout, keep the memory.
  if (dynamic.start == 0 || relro.end < dynamic.end) return;
  struct range functions = find_function_table((const ElfW(Dyn) *)dynamic.start);
  if (functions.start < dynamic.end) return;
  release_between(object, 0, dynamic.start);
  release_between(object, relro.end, functions.start);
  release_between(object, MAX(relro.end, functions.end), UINTPTR_MAX);
}

/// A callback of dl_iterate_phdr(3), which begins with the program. A result other than 0 ends the iteration.
static int visit(struct dl_phdr_info *object, size_t size, void *context) {
  (void)size;
  (void)context;
  if (!strstr(object->dlpi_name, "/libc.so") && !strstr(object->dlpi_name, "/ld-")) release_object(object);
  // A preloaded library may take part in any call, and may use the other libraries. The shim passes no LD_PRELOAD.
  return access("/etc/ld.so.preload", F_OK) == 0;
}

void release_unused_memory(void) {
  // A sanitizer's runtime is part of the program, and keeps its state in the program's data.
  if (!__has_feature(address_sanitizer) && !__has_feature(thread_sanitizer)) dl_iterate_phdr(visit, NULL);
}
