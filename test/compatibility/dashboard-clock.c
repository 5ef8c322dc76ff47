// Linked with test/e2e/clock-shift.c. A manager starts its dashboard with an empty environment, so that process would
// have the real time, and the recorded login would have expired for it. This passes the manager's environment on.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <spawn.h>
#include <string.h>
#include <unistd.h>

int posix_spawn(
  pid_t *pid, const char *path, const posix_spawn_file_actions_t *actions, const posix_spawnattr_t *attributes,
  char *const arguments[], char *const environment[]
) {
  __typeof__(posix_spawn) *spawn = dlsym(RTLD_NEXT, "posix_spawn");
  int is_dashboard = arguments[0] && arguments[1] && strcmp(arguments[1], "dashboard-server") == 0;
  return spawn(pid, path, actions, attributes, arguments, is_dashboard ? environ : environment);
}
