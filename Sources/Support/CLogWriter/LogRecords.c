// Turns output into records.

#include "CLogWriter.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { NANOSECONDS_PER_SECOND = 1000000000, SECONDS_PER_DAY = 86400 };

/// Makes room for `count` more bytes. Returns false if there is no memory.
static bool reserve(struct log_buffer *buffer, size_t count) {
  size_t needed = buffer->count + count;
  if (needed <= buffer->capacity) return true;
  uint8_t *bytes = realloc(buffer->bytes, needed * 2);
  if (!bytes) return false;
  buffer->bytes = bytes;
  buffer->capacity = needed * 2;
  return true;
}

/// Appends into room that was reserved.
static void put(struct log_buffer *buffer, const void *bytes, size_t count) {
  if (count == 0) return;
  memcpy(buffer->bytes + buffer->count, bytes, count);
  buffer->count += count;
}

void log_buffer_free(struct log_buffer *buffer) {
  free(buffer->bytes);
  *buffer = (struct log_buffer){0};
}

static int64_t floor_divide(int64_t value, int64_t divisor) { return value / divisor - (value % divisor < 0); }

/// Writes `count` digits and a separator, and returns the position after them.
static char *put_digits(char *text, int64_t value, int count, char separator) {
  for (int index = count - 1; index >= 0; index--) {
    text[index] = (char)('0' + value % 10);
    value /= 10;
  }
  text[count] = separator;
  return text + count + 1;
}

// gmtime(3) would load the machine's time zone, and apply the leap seconds of some zones.
// https://howardhinnant.github.io/date_algorithms.html#civil_from_days
struct log_time log_time_at(int64_t nanoseconds_since_1970) {
  int64_t seconds = floor_divide(nanoseconds_since_1970, NANOSECONDS_PER_SECOND);
  int64_t days = floor_divide(seconds, SECONDS_PER_DAY);
  int64_t second_of_day = seconds - days * SECONDS_PER_DAY;
  int64_t era = (days + 719468) / 146097;
  int64_t day_of_era = (days + 719468) % 146097;
  int64_t year_of_era = (day_of_era - day_of_era / 1460 + day_of_era / 36524 - day_of_era / 146096) / 365;
  int64_t day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
  int64_t months_since_march = (5 * day_of_year + 2) / 153;
  int64_t month = months_since_march < 10 ? months_since_march + 3 : months_since_march - 9;

  struct log_time time;
  char *text = put_digits(time.text, year_of_era + era * 400 + (month <= 2), 4, '-');
  text = put_digits(text, month, 2, '-');
  text = put_digits(text, day_of_year - (153 * months_since_march + 2) / 5 + 1, 2, 'T');
  text = put_digits(text, second_of_day / 3600, 2, ':');
  text = put_digits(text, second_of_day / 60 % 60, 2, ':');
  text = put_digits(text, second_of_day % 60, 2, '.');
  put_digits(text, nanoseconds_since_1970 - seconds * NANOSECONDS_PER_SECOND, 9, 'Z');
  return time;
}

struct log_time log_time_now(void) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  return log_time_at((int64_t)now.tv_sec * NANOSECONDS_PER_SECOND + now.tv_nsec);
}

void log_stream_record(
  struct log_stream *stream, const uint8_t *bytes, size_t count, bool is_complete, struct log_time time,
  struct log_buffer *records) {
  if (reserve(records, LOG_HEADER_LENGTH + stream->partial.count + count + 1)) {
    put(records, time.text, LOG_TIME_LENGTH);
    put(records, stream->is_stderr ? " stderr " : " stdout ", LOG_TAG_OFFSET - LOG_TIME_LENGTH);
    put(records, is_complete ? "F " : "P ", LOG_HEADER_LENGTH - LOG_TAG_OFFSET);
    put(records, stream->partial.bytes, stream->partial.count);
    put(records, bytes, count);
    put(records, "\n", 1);
  }
  log_buffer_free(&stream->partial);
}

void log_stream_append(
  struct log_stream *stream, const uint8_t *bytes, size_t count, struct log_time time, struct log_buffer *records) {
  while (count > 0) {
    size_t room = LOG_MOST_LINE_BYTES - stream->partial.count;
    const uint8_t *end = memchr(bytes, '\n', count > room ? room + 1 : count);
    if (!end && count <= room) {
      if (reserve(&stream->partial, count)) put(&stream->partial, bytes, count);
      return;
    }
    size_t length = end ? (size_t)(end - bytes) : room;
    log_stream_record(stream, bytes, length, end != NULL, time, records);
    size_t consumed = end ? length + 1 : length;
    bytes += consumed;
    count -= consumed;
  }
}

void log_stream_flush(struct log_stream *stream, bool is_complete, struct log_time time, struct log_buffer *records) {
  if (stream->partial.count > 0) log_stream_record(stream, NULL, 0, is_complete, time, records);
}
