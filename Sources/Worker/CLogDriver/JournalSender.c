#include "JournalSender.h"

#include <CLogWriter.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

enum {
  /// The limit of the queue, which absorbs bursts that the pipe and journald's own queue cannot hold.
  MOST_QUEUED_BYTES = 8 << 20,
  DRAIN_MILLISECONDS = 5000,
};

// Priorities of syslog(3).
#define ERROR "PRIORITY=3\n"
#define WARNING "PRIORITY=4\n"
#define INFO "PRIORITY=6\n"

/// A datagram without the container's fields.
struct journal_entry {
  struct journal_entry *next;
  size_t count;
  char bytes[];
};

/// Returns false if there is no memory.
static bool enqueue(struct journal *journal, const char *priority, bool is_complete, const void *text, size_t length) {
  const char *name = is_complete ? "MESSAGE=" : "CONTAINER_PARTIAL_MESSAGE=true\nMESSAGE=";
  size_t count = strlen(priority) + strlen(name) + length + 1;
  struct journal_entry *entry = malloc(sizeof *entry + count);
  if (!entry) return false;
  entry->next = NULL;
  entry->count = count;
  // A record contains no line feed, so a container's output cannot inject a journal field.
  memcpy(stpcpy(stpcpy(entry->bytes, priority), name), text, length);
  entry->bytes[count - 1] = '\n';
  if (journal->first) {
    journal->last->next = entry;
  } else {
    journal->first = entry;
  }
  journal->last = entry;
  journal->queued_bytes += count;
  return true;
}

static bool enqueue_record(struct journal *journal, const uint8_t *record, size_t count) {
  // After an overflow, keep dropping lines until half of the queue is free, so that one entry reports the whole gap.
  if (journal->dropped_lines > 0 || journal->queued_bytes >= MOST_QUEUED_BYTES) return false;
  // Strip a terminal's carriage return, which would make journalctl treat the line as binary.
  if (record[count - 1] == '\r') count--;
  bool is_stderr = memcmp(record + LOG_STREAM_OFFSET, "stderr", strlen("stderr")) == 0;
  bool is_complete = record[LOG_TAG_OFFSET] == 'F';
  return enqueue(journal, is_stderr ? ERROR : INFO, is_complete, record + LOG_HEADER_LENGTH, count - LOG_HEADER_LENGTH);
}

void journal_append(struct journal *journal, const uint8_t *records, size_t count) {
  while (count > 0) {
    size_t length = (size_t)((const uint8_t *)memchr(records, '\n', count) - records);
    if (!enqueue_record(journal, records, length)) journal->dropped_lines++;
    records += length + 1;
    count -= length + 1;
  }
}

static void report_gap(struct journal *journal) {
  if (journal->dropped_lines == 0 || journal->queued_bytes >= MOST_QUEUED_BYTES / 2) return;
  char text[160];
  int length = snprintf(
    text, sizeof text, "warren: %zu lines are missing here because the journal did not keep up; see 'warren task logs'",
    journal->dropped_lines);
  if (enqueue(journal, WARNING, true, text, (size_t)length)) journal->dropped_lines = 0;
}

static void disconnect(struct journal *journal) {
  if (journal->descriptor >= 0) close(journal->descriptor);
  journal->descriptor = -1;
}

static bool ensure_connected(struct journal *journal) {
  if (journal->descriptor >= 0) return true;
  struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = "/run/systemd/journal/socket"};
  journal->descriptor = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (connect(journal->descriptor, (struct sockaddr *)&address, sizeof address) == 0) return true;
  disconnect(journal);
  return false;
}

/// Returns whether the entry can leave the queue.
static bool transmit(struct journal *journal, struct journal_entry *entry) {
  char line_feed = '\n';
  struct iovec parts[] = {
    {entry->bytes, entry->count}, {(void *)journal->fields, strlen(journal->fields)}, {&line_feed, 1}};
  struct msghdr datagram = {.msg_iov = parts, .msg_iovlen = sizeof parts / sizeof *parts};
  // Try twice, because a restarted journald may have a new socket.
  for (int attempt = 0; attempt < 2 && ensure_connected(journal); attempt++) {
    if (sendmsg(journal->descriptor, &datagram, 0) >= 0 || errno == EMSGSIZE) return true;
    if (errno == EAGAIN) return false;
    disconnect(journal);
  }
  return false;
}

void journal_send(struct journal *journal) {
  report_gap(journal);
  while (journal->first && transmit(journal, journal->first)) {
    struct journal_entry *sent = journal->first;
    journal->first = sent->next;
    journal->queued_bytes -= sent->count;
    free(sent);
    report_gap(journal);
  }
}

struct pollfd journal_readiness(const struct journal *journal) {
  return (struct pollfd){.fd = journal->first ? journal->descriptor : -1, .events = POLLOUT};
}

static int64_t monotonic_milliseconds(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

void journal_drain(struct journal *journal) {
  int64_t end = monotonic_milliseconds() + DRAIN_MILLISECONDS;
  do {
    journal_send(journal);
    struct pollfd socket = journal_readiness(journal);
    if (socket.fd < 0 || poll(&socket, 1, 1000) <= 0) return;
  } while (monotonic_milliseconds() < end);
}
