// slow-write direct|async|buffered: overwrites /d/table with the letter N, in one write.
// It creates /d/begun before that write, and /d/ended after it.
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

static long write_asynchronously(int file, void *bytes, long size) {
  aio_context_t context = 0;
  struct iocb request = {
      .aio_lio_opcode = IOCB_CMD_PWRITE, .aio_fildes = file, .aio_buf = (uintptr_t)bytes, .aio_nbytes = size};
  struct iocb *requests[] = {&request};
  struct io_event event;
  if (syscall(SYS_io_setup, 1, &context) != 0 || syscall(SYS_io_submit, context, 1, requests) != 1) return -1;
  // A freeze interrupts the wait.
  while (syscall(SYS_io_getevents, context, 1, 1, &event, NULL) != 1) continue;
  return event.res;
}

// A buffered write from this mapping is as slow as reading the disk.
static void *map_from_disk(void *bytes, long size) {
  int file = open("/d", O_TMPFILE | O_RDWR | O_DIRECT, 0600);
  if (write(file, bytes, size) != size) err(1, "temporary file");
  return mmap(NULL, size, PROT_READ, MAP_SHARED, file, 0);
}

int main(int count, char **arguments) {
  if (count != 2) errx(2, "usage: slow-write direct|async|buffered");
  int is_buffered = strcmp(arguments[1], "buffered") == 0;
  int is_async = strcmp(arguments[1], "async") == 0;
  int file = open("/d/table", O_WRONLY | (is_buffered ? 0 : O_DIRECT));
  if (file < 0) err(1, "/d/table");
  long size = lseek(file, 0, SEEK_END);
  void *bytes = memset(aligned_alloc(4096, size), 'N', size);
  if (is_buffered) bytes = map_from_disk(bytes, size);
  creat("/d/begun", 0600);
  if ((is_async ? write_asynchronously(file, bytes, size) : pwrite(file, bytes, size, 0)) != size) err(1, "write");
  creat("/d/ended", 0600);
}
