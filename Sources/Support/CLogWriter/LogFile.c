// Appends records to a log's current file, and rotates its files.

#include "CLogWriter.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/// A name that does not fit becomes empty, so that the call that uses it fails.
static void make_path(char path[PATH_MAX], const struct log_file *file, int64_t index) {
  int length = index == 0 ? snprintf(path, PATH_MAX, "%s/container.log", file->directory)
                          : snprintf(path, PATH_MAX, "%s/container.log.%" PRId64, file->directory, index);
  if (length >= PATH_MAX) path[0] = '\0';
}

/// Creates a directory and its parents. `path` is changed only for the duration of the call.
static void make_directory(char *path) {
  if (mkdir(path, 0750) == 0 || errno != ENOENT) return;
  char *slash = strrchr(path, '/');
  if (!slash || slash == path) return;
  *slash = '\0';
  make_directory(path);
  *slash = '/';
  mkdir(path, 0750);
}

static bool write_all(int descriptor, const uint8_t *bytes, size_t count) {
  while (count > 0) {
    ssize_t written = write(descriptor, bytes, count);
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) return false;
    bytes += written;
    count -= (size_t)written;
  }
  return true;
}

static void open_current(struct log_file *file) {
  char path[PATH_MAX];
  make_path(path, file, 0);
  make_directory(file->directory);
  file->descriptor = open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
  if (file->descriptor < 0) return;
  struct stat status;
  file->size = fstat(file->descriptor, &status) == 0 ? status.st_size : 0;
  // A power failure may have cut the last record short, so start the next one on a new line.
  char last;
  if (file->size == 0 || pread(file->descriptor, &last, 1, file->size - 1) != 1 || last == '\n') return;
  if (write_all(file->descriptor, (const uint8_t *)"\n", 1)) file->size++;
}

static void close_current(struct log_file *file) {
  if (file->descriptor >= 0) close(file->descriptor);
  file->descriptor = -1;
  file->size = 0;
}

static void rotate(struct log_file *file) {
  char from[PATH_MAX];
  char to[PATH_MAX];
  close_current(file);
  make_path(from, file, file->most_files - 1);
  if (access(from, F_OK) == 0 && snprintf(to, PATH_MAX, "%s/" LOG_DROPPED_MARK, file->directory) < PATH_MAX) {
    int mark = open(to, O_WRONLY | O_CREAT | O_CLOEXEC, 0640);
    if (mark >= 0) close(mark);
  }
  for (int64_t index = file->most_files - 1; index > 0; index--) {
    make_path(from, file, index - 1);
    make_path(to, file, index);
    rename(from, to);
  }
  if (file->most_files == 1) {
    make_path(from, file, 0);
    unlink(from);
  }
}

struct log_file log_file_open(const char *directory, int64_t most_bytes, int64_t most_files) {
  struct log_file file = {
    .directory = strdup(directory), .most_bytes = most_bytes, .most_files = most_files, .descriptor = -1};
  if (file.directory) open_current(&file);
  return file;
}

void log_file_append(struct log_file *file, const uint8_t *records, size_t count) {
  if (count == 0 || !file->directory) return;
  if (file->size > 0 && file->size + (int64_t)count > file->most_bytes) rotate(file);
  if (file->descriptor < 0) open_current(file);
  if (file->descriptor < 0) return;
  if (write_all(file->descriptor, records, count)) {
    file->size += (int64_t)count;
  } else if (ftruncate(file->descriptor, file->size) != 0) {
    // A short write, as on a full disk, left a partial record that cannot be removed. Reopening ends its line.
    close_current(file);
  }
}

void log_file_close(struct log_file *file) {
  close_current(file);
  free(file->directory);
  file->directory = NULL;
}
