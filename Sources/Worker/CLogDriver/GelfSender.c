#define _GNU_SOURCE
#include "GelfSender.h"

#include <CLogWriter.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

enum {
  LOOKUP_SECONDS = 10,
  RETRY_SECONDS = 2,
  /// With its header, a chunk of this size crosses Ethernet and WireGuard without fragments.
  CHUNK_BYTES = 1340,
  MOST_CHUNKS = 128,
  /// Holds a burst that the line cannot carry at once.
  SEND_BUFFER_BYTES = 4 << 20,
  // Levels of syslog(3).
  ERROR = 3,
  INFO = 6,
};

/// Looks the receiver up for as long as the process runs. After a failure, the last address stays in use.
static void *look_up(void *context) {
  struct gelf *gelf = context;
  for (;;) {
    struct addrinfo *found = NULL;
    bool is_found = getaddrinfo(gelf->host, gelf->port, &(struct addrinfo){.ai_socktype = SOCK_DGRAM}, &found) == 0;
    pthread_mutex_lock(&gelf->lock);
    if (is_found) {
      // Prefer IPv4, as Docker does: a receiver at `localhost` may listen on nothing else, and UDP does not tell.
      const struct addrinfo *chosen = found;
      while (chosen && chosen->ai_family != AF_INET) chosen = chosen->ai_next;
      if (!chosen) chosen = found;
      memcpy(&gelf->address, chosen->ai_addr, chosen->ai_addrlen);
      gelf->address_length = chosen->ai_addrlen;
      freeaddrinfo(found);
    }
    pthread_cond_signal(&gelf->looked_up);
    pthread_mutex_unlock(&gelf->lock);
    sleep(is_found ? LOOKUP_SECONDS : RETRY_SECONDS);
  }
}

void gelf_start(struct gelf *gelf) {
  gelf->descriptor = -1;
  pthread_mutex_init(&gelf->lock, NULL);
  pthread_cond_init(&gelf->looked_up, NULL);
  struct timespec deadline;
  clock_gettime(CLOCK_MONOTONIC, &deadline);
  deadline.tv_sec += 1;
  pthread_mutex_lock(&gelf->lock);
  pthread_t thread;
  if (pthread_create(&thread, NULL, look_up, gelf) == 0) {
    pthread_cond_clockwait(&gelf->looked_up, &gelf->lock, CLOCK_MONOTONIC, &deadline);
  }
  pthread_mutex_unlock(&gelf->lock);
}

/// Returns the length of the character at `text`, or 0 if it is not valid UTF-8 (RFC 3629, section 4).
static size_t character_length(const uint8_t *text, size_t count) {
  if (text[0] < 0x80) return 1;
  size_t length = text[0] < 0xc2 || text[0] > 0xf4 ? 0 : text[0] < 0xe0 ? 2 : text[0] < 0xf0 ? 3 : 4;
  if (length == 0 || length > count) return 0;
  uint8_t lowest = text[0] == 0xe0 ? 0xa0 : text[0] == 0xf0 ? 0x90 : 0x80;
  uint8_t highest = text[0] == 0xed ? 0x9f : text[0] == 0xf4 ? 0x8f : 0xbf;
  if (text[1] < lowest || text[1] > highest) return 0;
  for (size_t index = 2; index < length; index++) {
    if ((text[index] & 0xc0) != 0x80) return 0;
  }
  return length;
}

/// Writes the text as the content of a JSON string, so that a container's output cannot add a field.
static void write_escaped(FILE *message, const uint8_t *text, size_t count) {
  for (size_t index = 0; index < count;) {
    size_t length = character_length(text + index, count - index);
    if (length == 0) {
      fputs("\\ufffd", message);
    } else if (text[index] < 0x20 || text[index] == '"' || text[index] == '\\') {
      fprintf(message, "\\u%04x", text[index]);
    } else {
      fwrite(text + index, 1, length, message);
    }
    index += MAX(length, 1);
  }
}

static void write_message(FILE *message, const char *fields, const uint8_t *record, size_t count) {
  struct tm time = {0};
  // The milliseconds follow the seconds and a point.
  const char *point = strptime((const char *)record, "%Y-%m-%dT%H:%M:%S", &time);
  bool is_stderr = memcmp(record + LOG_STREAM_OFFSET, "stderr", strlen("stderr")) == 0;
  fprintf(
    message, "{\"version\":\"1.1\",\"timestamp\":%lld%.4s,\"level\":%d,\"short_message\":\"", (long long)timegm(&time),
    point ? point : "", is_stderr ? ERROR : INFO);
  write_escaped(message, record + LOG_HEADER_LENGTH, count - LOG_HEADER_LENGTH);
  fprintf(message, "\",%s", fields + 1);
}

/// Sends the message as one datagram, or in chunks. Each chunk begins with two magic bytes, the message's id, its own
/// number and the number of chunks.
static void transmit(int descriptor, struct msghdr datagram, char *message, size_t count) {
  size_t size = MAX(CHUNK_BYTES, howmany(count, MOST_CHUNKS));
  size_t chunks = howmany(count, size);
  uint8_t header[12] = {0x1e, 0x0f, [11] = (uint8_t)chunks};
  if (chunks > 1 && getrandom(header + 2, 8, GRND_NONBLOCK) != 8) return;
  for (size_t chunk = 0; chunk < chunks; chunk++) {
    header[10] = (uint8_t)chunk;
    struct iovec parts[] = {
      {header, chunks > 1 ? sizeof header : 0}, {message + chunk * size, MIN(size, count - chunk * size)}};
    datagram.msg_iov = parts;
    datagram.msg_iovlen = sizeof parts / sizeof *parts;
    if (sendmsg(descriptor, &datagram, 0) < 0) return;
  }
}

static bool ensure_socket(struct gelf *gelf, sa_family_t family) {
  if (gelf->descriptor >= 0 && gelf->family == family) return true;
  if (gelf->descriptor >= 0) close(gelf->descriptor);
  gelf->family = family;
  // The socket is not connected, because a connected one fails each other send while the receiver is away.
  gelf->descriptor = socket(family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (gelf->descriptor < 0) return false;
  setsockopt(gelf->descriptor, SOL_SOCKET, SO_SNDBUFFORCE, &(int){SEND_BUFFER_BYTES}, sizeof(int));
  return true;
}

void gelf_send(struct gelf *gelf, const uint8_t *records, size_t count) {
  pthread_mutex_lock(&gelf->lock);
  struct sockaddr_storage address = gelf->address;
  struct msghdr datagram = {.msg_name = &address, .msg_namelen = gelf->address_length};
  pthread_mutex_unlock(&gelf->lock);
  if (datagram.msg_namelen == 0 || !ensure_socket(gelf, address.ss_family)) return;
  while (count > 0) {
    size_t length = (size_t)((const uint8_t *)memchr(records, '\n', count) - records);
    char *text = NULL;
    size_t text_count = 0;
    // GELF has no empty messages.
    FILE *message = length > LOG_HEADER_LENGTH ? open_memstream(&text, &text_count) : NULL;
    if (message) {
      write_message(message, gelf->fields, records, length);
      if (fclose(message) == 0) transmit(gelf->descriptor, datagram, text, text_count);
      free(text);
    }
    records += length + 1;
    count -= length + 1;
  }
}
