#pragma once

// Sends a container's lines to journald, and never waits for it: https://systemd.io/JOURNAL_NATIVE_PROTOCOL/
//
// Lines that journald does not accept at once are queued. When the queue is full, lines are dropped and counted.

#include <poll.h>
#include <stddef.h>
#include <stdint.h>

struct journal_entry;

struct journal {
  /// `NAME=VALUE` lines, which every entry ends with. The last one has no line feed.
  const char *fields;
  /// -1 while there is no connection.
  int descriptor;
  /// The queue. `first` is NULL while it is empty.
  struct journal_entry *first;
  struct journal_entry *last;
  size_t queued_bytes;
  size_t dropped_lines;
};

/// Queues whole records of a log file.
void journal_append(struct journal *journal, const uint8_t *records, size_t count);

/// Sends as many queued entries as journald accepts without blocking.
void journal_send(struct journal *journal);

/// What to poll before the next `journal_send`. The descriptor is negative while the queue is empty.
struct pollfd journal_readiness(const struct journal *journal);

/// Sends the queued entries while journald keeps taking them, for about five seconds at most.
void journal_drain(struct journal *journal);
