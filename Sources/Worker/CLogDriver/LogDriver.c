// The process that writes a container's output to its log files, and sends it on to journald or a GELF receiver.
//
// containerd's shim starts one for each container, as `warren warren-log-driver SETTINGS` (see LogDriver.swift). The
// container's stdout is descriptor 3 and its stderr descriptor 4, and closing descriptor 5 signals that the driver is
// ready. The driver is the shim's child, so a restart or upgrade of Warren or containerd loses no output. It ends once
// the shim has closed the pipes and all output is written.
// https://github.com/containerd/containerd/blob/main/core/runtime/v2/README.md#logging
//
// The driver is written in C to keep it small: docs/adr/0005-logs-through-a-log-driver.md. It must have no writable
// global and no constant that holds a pointer; see ReleaseMemory.c.

#define _GNU_SOURCE
#include <CLogWriter.h>
#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "GelfSender.h"
#include "JournalSender.h"
#include "ReleaseMemory.h"

enum { STDOUT_PIPE = 3, STDERR_PIPE = 4, READY_PIPE = 5 };

enum {
  READ_SIZE = 64 << 10,
  /// The size of the output pipes. A container can write a burst of this size without waiting for the disk.
  PIPE_SIZE = 256 << 10,
  /// After this pause, an unterminated line, such as a prompt or a progress bar, is written as it is.
  PAUSE_MILLISECONDS = 1000,
  /// The memory that more output than this has touched is returned to the system afterwards.
  BURST_SIZE = 4 << 10,
};

struct settings {
  int64_t most_bytes;
  int64_t most_files;
  char *directory;
  /// Whether the output is read and dropped.
  bool discards;
  /// NULL if the output does not go to journald.
  const char *journal_fields;
  /// NULL if the output does not go to a GELF receiver.
  struct gelf *gelf;
};

struct source {
  /// -1 once the pipe has ended.
  int pipe;
  struct log_stream stream;
};

struct driver {
  struct source sources[2];
  struct log_file file;
  struct journal journal;
  struct gelf *gelf;
  /// The records of one round of reading.
  struct log_buffer records;
  bool holds_burst_memory;
  time_t trimmed_at;
};

/// Parses a positive number and the comma after it, and advances `text` past both.
static bool parse_limit(const char **text, int64_t *limit) {
  char *end;
  *limit = strtoll(*text, &end, 10);
  *text = end + 1;
  return *limit > 0 && *end == ',';
}

/// Parses the lines `HOST`, `PORT` and `FIELDS`. Returns NULL if one is missing.
static struct gelf *parse_gelf(const char *text) {
  struct gelf *gelf = calloc(1, sizeof *gelf);
  char *rest = strdup(text);
  if (!gelf || !rest) return NULL;
  gelf->host = strsep(&rest, "\n");
  gelf->port = strsep(&rest, "\n");
  gelf->fields = rest;
  return rest && rest[0] == '{' ? gelf : NULL;
}

/// Parses `BYTES,FILES,DIRECTORY`. A line for each journal field may follow, or the line `gelf` and its settings.
static bool parse_settings(const char *text, struct settings *settings) {
  if (!parse_limit(&text, &settings->most_bytes) || !parse_limit(&text, &settings->most_files)) return false;
  const char *end = strchrnul(text, '\n');
  const char *gelf = "\ngelf\n";
  if (strncmp(end, gelf, strlen(gelf)) == 0) {
    settings->gelf = parse_gelf(end + strlen(gelf));
    if (!settings->gelf) return false;
  } else if (strcmp(end, "\nnone") == 0) {
    settings->discards = true;
  } else if (*end) {
    settings->journal_fields = end + 1;
  }
  settings->directory = strndup(text, (size_t)(end - text));
  return settings->directory && settings->directory[0] == '/';
}

static void read_source(struct source *source, struct log_time time, struct log_buffer *records) {
  // On the heap, because malloc_trim(3) does not shrink the stack.
  uint8_t *input = malloc(READ_SIZE);
  if (!input) return;
  ssize_t count = read(source->pipe, input, READ_SIZE);
  if (count > 0) {
    log_stream_append(&source->stream, input, (size_t)count, time, records);
  } else if (count == 0 || errno != EINTR) {
    log_stream_flush(&source->stream, true, time, records);
    close(source->pipe);
    source->pipe = -1;
  }
  free(input);
}

static void write_records(struct driver *driver) {
  struct log_buffer *records = &driver->records;
  log_file_append(&driver->file, records->bytes, records->count);
  if (driver->gelf) gelf_send(driver->gelf, records->bytes, records->count);
  if (driver->journal.fields) {
    journal_append(&driver->journal, records->bytes, records->count);
    if (driver->journal.queued_bytes > BURST_SIZE) driver->holds_burst_memory = true;
    journal_send(&driver->journal);
  }
  if (records->count > BURST_SIZE) driver->holds_burst_memory = true;
  records->count = 0;
}

/// Returns the memory of a burst to the system, at most once a second so that steady output does not pay for it.
static void trim_memory(struct driver *driver) {
  if (!driver->holds_burst_memory || time(NULL) == driver->trimmed_at) return;
  log_buffer_free(&driver->records);
  malloc_trim(0);
  driver->holds_burst_memory = false;
  driver->trimmed_at = time(NULL);
}

/// Whether there is work to do if no more output comes. Otherwise the driver sleeps without a timer.
static bool has_pending_work(const struct driver *driver) {
  if (driver->holds_burst_memory || driver->journal.first) return true;
  return driver->sources[0].stream.partial.count > 0 || driver->sources[1].stream.partial.count > 0;
}

static void copy_output(struct driver *driver) {
  struct source *sources = driver->sources;
  while (sources[0].pipe >= 0 || sources[1].pipe >= 0) {
    struct pollfd waits[] = {
      {.fd = sources[0].pipe, .events = POLLIN}, {.fd = sources[1].pipe, .events = POLLIN},
      journal_readiness(&driver->journal)};
    int ready = poll(waits, sizeof waits / sizeof *waits, has_pending_work(driver) ? PAUSE_MILLISECONDS : -1);
    if (ready < 0 && errno != EINTR) return;
    struct log_time now = log_time_now();
    for (int index = 0; index < 2; index++) {
      if (ready == 0) log_stream_flush(&sources[index].stream, false, now, &driver->records);
      if (ready > 0 && waits[index].revents) read_source(&sources[index], now, &driver->records);
    }
    write_records(driver);
    trim_memory(driver);
  }
}

/// Returns the exit code.
static int run(const struct settings *settings) {
  signal(SIGTERM, SIG_IGN);
  signal(SIGINT, SIG_IGN);
  signal(SIGHUP, SIG_IGN);
  signal(SIGPIPE, SIG_IGN);
  if (chdir("/") != 0) return 1;
  struct driver driver = {
    .sources = {{.pipe = STDOUT_PIPE}, {.pipe = STDERR_PIPE, .stream.is_stderr = true}},
    .file = log_file_open(settings->directory, settings->most_bytes, settings->most_files),
    .journal = {.fields = settings->journal_fields, .descriptor = -1},
    .gelf = settings->gelf,
  };
  // A closed file takes no records.
  if (settings->discards) log_file_close(&driver.file);
  for (int pipe = STDOUT_PIPE; pipe <= STDERR_PIPE; pipe++) {
    // A container's process that has dropped its privileges may reopen the pipe as /dev/stdout.
    fchmod(pipe, 0666);
    fcntl(pipe, F_SETPIPE_SZ, PIPE_SIZE);
  }
  close(READY_PIPE);
  if (driver.gelf) {
    // The memory stays, because a lookup may load other libraries (nsswitch.conf(5)).
    gelf_start(driver.gelf);
  } else {
    release_unused_memory();
  }
  copy_output(&driver);
  log_file_close(&driver.file);
  journal_drain(&driver.journal);
  return 0;
}

/// Runs the driver if the arguments ask for it, and then never returns. glibc passes the arguments to constructors, and
/// this one has the first priority, so the Swift runtime never starts in a driver.
__attribute__((constructor(101))) static void run_if_requested(int count, char **arguments) {
  if (count < 2 || strcmp(arguments[1], "warren-log-driver") != 0) return;
  struct settings settings = {0};
  _exit(count == 3 && parse_settings(arguments[2], &settings) ? run(&settings) : 2);
}
