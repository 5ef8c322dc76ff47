#pragma once

// Sends a container's lines as GELF messages over UDP, and never waits for the receiver or for its name:
// https://go2docs.graylog.org/current/getting_in_log_data/gelf.html

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

struct gelf {
  const char *host;
  const char *port;
  /// A JSON object with at least one member, which every message has.
  const char *fields;
  /// -1 while there is no socket.
  int descriptor;
  sa_family_t family;
  /// Guards the members below, which the thread that looks `host` up writes.
  pthread_mutex_t lock;
  pthread_cond_t looked_up;
  struct sockaddr_storage address;
  /// 0 until a lookup has succeeded.
  socklen_t address_length;
};

/// Starts the lookups of the receiver's name, and waits a moment for the first one. `gelf` must never move or end.
void gelf_start(struct gelf *gelf);

/// Sends whole records of a log file. A message that the kernel cannot take at once is dropped.
void gelf_send(struct gelf *gelf, const uint8_t *records, size_t count);
