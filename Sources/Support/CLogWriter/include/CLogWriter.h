#pragma once

// Writes log files, for the log driver and for the daemon. The LogFiles target reads them.
//
// This code runs in the log driver, so it must have no writable global and no constant that holds a pointer; see
// CLogDriver/ReleaseMemory.c.

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// A record is one line, in the format that Kubernetes' tools read too: `2026-01-31T23:59:59.123456789Z stdout F text`.
// `P` instead of `F` means that the line goes on in the next record of that stream.
enum {
  LOG_TIME_LENGTH = 30,
  LOG_STREAM_OFFSET = 31,
  LOG_TAG_OFFSET = 38,
  LOG_HEADER_LENGTH = 40,
  /// A longer line is cut into several records.
  LOG_MOST_LINE_BYTES = 64 << 10,
};

/// An empty file of this name in a log's directory says that a rotation has deleted the log's first records.
#define LOG_DROPPED_MARK ".dropped"

/// A growing array of bytes. All zeros is an empty one.
struct log_buffer {
  uint8_t *bytes;
  size_t count;
  size_t capacity;
};

/// Empties the buffer and frees its memory.
void log_buffer_free(struct log_buffer *buffer);

/// A time in RFC 3339, in UTC with nine fractional digits. It has no terminator.
struct log_time {
  char text[LOG_TIME_LENGTH];
};

struct log_time log_time_at(int64_t nanoseconds_since_1970);
struct log_time log_time_now(void);

/// Cuts one stream of output into records.
struct log_stream {
  bool is_stderr;
  /// The start of a line whose end has not been read.
  struct log_buffer partial;
};

/// Appends the records that `bytes` complete to `records`.
void log_stream_append(
  struct log_stream *stream, const uint8_t *bytes, size_t count, struct log_time time, struct log_buffer *records);

/// Appends the unterminated rest of a line to `records`, when the stream has ended or paused.
void log_stream_flush(struct log_stream *stream, bool is_complete, struct log_time time, struct log_buffer *records);

/// Appends one record of any length: the stream's partial line followed by `bytes`, which contain no line feed.
void log_stream_record(
  struct log_stream *stream, const uint8_t *bytes, size_t count, bool is_complete, struct log_time time,
  struct log_buffer *records);

/// The file that output is appended to. It rotates by renaming: `container.log` is the current file, and
/// `container.log.1` the one before. A failure to write loses records, and never blocks the container.
struct log_file {
  char *directory;
  int64_t most_bytes;
  /// The number of files, including the current one; at least 1.
  int64_t most_files;
  int descriptor;
  int64_t size;
};

/// Opens the current file, and creates it and its directories if necessary. If that fails, each append tries again.
struct log_file log_file_open(const char *directory, int64_t most_bytes, int64_t most_files);

/// Appends whole records, which are never split across files.
void log_file_append(struct log_file *file, const uint8_t *records, size_t count);

/// Closes the file. Later appends are ignored.
void log_file_close(struct log_file *file);
