#define _GNU_SOURCE
#include "CLinux.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/capability.h>
#include <linux/magic.h>
#include <net/if.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

static bool fill(int result, const struct stat *status, struct clinux_file *file) {
  if (result != 0) return false;
  file->inode = status->st_ino;
  file->size = status->st_size;
  file->mode = status->st_mode;
  file->uid = status->st_uid;
  file->gid = status->st_gid;
  file->major = major(status->st_rdev);
  file->minor = minor(status->st_rdev);
  return true;
}

bool clinux_stat(const char *path, struct clinux_file *file) {
  struct stat status;
  return fill(stat(path, &status), &status, file);
}

bool clinux_lstat(const char *path, struct clinux_file *file) {
  struct stat status;
  return fill(lstat(path, &status), &status, file);
}

bool clinux_fstat(int descriptor, struct clinux_file *file) {
  struct stat status;
  return fill(fstat(descriptor, &status), &status, file);
}

int64_t clinux_birth(const char *path) {
  struct statx status;
  if (statx(AT_FDCWD, path, 0, STATX_BTIME, &status) != 0) return -1;
  if (!(status.stx_mask & STATX_BTIME)) return 0;
  return (int64_t)status.stx_btime.tv_sec * 1000000000 + status.stx_btime.tv_nsec;
}

int clinux_sync_file_system(const char *folder) {
  int file = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (file < 0) return errno;
  int failure = syncfs(file) == 0 ? 0 : errno;
  close(file);
  return failure;
}

int clinux_probe_allocation(const char *directory, int64_t bytes) {
  int file = open(directory, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
  if (file < 0) return errno;
  int failure = posix_fallocate(file, 0, bytes);
  close(file);
  return failure;
}

void clinux_probe_write(const char *directory) {
  int file = open(directory, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
  if (file < 0) return;
  if (write(file, "\n", 1) == 1) fdatasync(file);
  close(file);
}

void clinux_preallocate(const char *path, int64_t bytes) {
  int file = open(path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
  if (file < 0) return;
  fallocate(file, FALLOC_FL_KEEP_SIZE, 0, bytes);
  close(file);
}

void clinux_make_thread_idle(void) {
  // On Linux both calls affect only this thread. IOPRIO_WHO_PROCESS is 1 and IOPRIO_CLASS_IDLE is 3; see ioprio_set(2).
  setpriority(PRIO_PROCESS, 0, 19);
  syscall(SYS_ioprio_set, 1, 0, 3 << 13);
}

void clinux_make_thread_background(void) {
  // IOPRIO_CLASS_BE is 2, and 7 is its lowest level.
  setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0) + 5);
  syscall(SYS_ioprio_set, 1, 0, 2 << 13 | 7);
}

int64_t clinux_realtime(void) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

int clinux_spawn_close_from(void *file_actions, int first) { return posix_spawn_file_actions_addclosefrom_np(file_actions, first); }

// Makes the folder's mounts propagate to other mount namespaces. The lock keeps two callers from both bind-mounting it.
static int share_mounts(const char *folder) {
  if (mkdir(folder, 0755) != 0 && errno != EEXIST) return errno;
  int lock = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (lock < 0) return errno;
  flock(lock, LOCK_EX);
  int failure = mount("", folder, "none", MS_SHARED | MS_REC, NULL) == 0 ? 0 : errno;
  if (failure == EINVAL) {
    failure = mount(folder, folder, "none", MS_BIND | MS_REC, NULL) == 0 && mount("", folder, "none", MS_SHARED | MS_REC, NULL) == 0 ? 0 : errno;
  }
  close(lock);
  return failure;
}

static int raise_loopback(void) {
  int descriptor = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return errno;
  struct ifreq request = {.ifr_name = "lo", .ifr_flags = IFF_UP | IFF_RUNNING};
  int failure = ioctl(descriptor, SIOCSIFFLAGS, &request) == 0 ? 0 : errno;
  close(descriptor);
  return failure;
}

static int mount_new_namespace(const char *path, const char **call) {
  *call = "unshare";
  if (unshare(CLONE_NEWNET) != 0) return errno;
  *call = "ioctl";
  int failure = raise_loopback();
  if (failure != 0) return failure;
  *call = "mount";
  return mount("/proc/thread-self/ns/net", path, "none", MS_BIND, NULL) == 0 ? 0 : errno;
}

struct namespace_request {
  const char *path;
  int failure;
  const char *call;
};

static void *make_namespace(void *argument) {
  struct namespace_request *request = argument;
  request->failure = mount_new_namespace(request->path, &request->call);
  return NULL;
}

int clinux_make_network_namespace(const char *folder, const char *name, const char **call) {
  *call = "mount";
  int failure = share_mounts(folder);
  if (failure != 0) return failure;
  *call = "open";
  char path[PATH_MAX];
  if (snprintf(path, sizeof path, "%s/%s", folder, name) >= (int)sizeof path) return ENAMETOOLONG;
  int file = open(path, O_RDONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0);
  if (file < 0) return errno;
  close(file);
  // A new thread inherits its creator's namespace, and Swift's runtime may start threads anywhere. So the namespace is
  // entered only on a temporary thread that runs no Swift code.
  struct namespace_request request = {.path = path};
  pthread_t thread;
  *call = "pthread_create";
  failure = pthread_create(&thread, NULL, make_namespace, &request);
  if (failure == 0) {
    pthread_join(thread, NULL);
    failure = request.failure;
    *call = request.call;
  }
  if (failure != 0) unlink(path);
  return failure;
}

int clinux_remove_network_namespace(const char *path) {
  // EINVAL: nothing is mounted there.
  if (umount2(path, MNT_DETACH) != 0 && errno != EINVAL) return errno;
  return unlink(path) == 0 ? 0 : errno;
}

static int enter_network_namespace(const char *path, const char **call) {
  *call = "open";
  int file = open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return errno;
  *call = "setns";
  int failure = setns(file, CLONE_NEWNET) == 0 ? 0 : errno;
  close(file);
  return failure;
}

int clinux_enter_network_namespace(const char *path) {
  const char *call;
  return enter_network_namespace(path, &call);
}

struct socket_request {
  const char *path;
  int family, type, protocol;
  int descriptor;
  int failure;
  const char *call;
};

static void *make_socket(void *argument) {
  struct socket_request *request = argument;
  if (request->path != NULL) request->failure = enter_network_namespace(request->path, &request->call);
  if (request->failure != 0) return NULL;
  request->call = "socket";
  request->descriptor = socket(request->family, request->type | SOCK_CLOEXEC, request->protocol);
  if (request->descriptor < 0) request->failure = errno;
  return NULL;
}

int clinux_socket_in_namespace(const char *path, int family, int type, int protocol, int *descriptor, const char **call) {
  struct socket_request request = {.path = path, .family = family, .type = type, .protocol = protocol, .descriptor = -1};
  // The namespace is entered on a temporary thread; see clinux_make_network_namespace.
  pthread_t thread;
  *call = "pthread_create";
  int failure = pthread_create(&thread, NULL, make_socket, &request);
  if (failure != 0) return failure;
  pthread_join(thread, NULL);
  *descriptor = request.descriptor;
  *call = request.call;
  return request.failure;
}

int clinux_finish_connecting(int descriptor) {
  struct pollfd socket = {.fd = descriptor, .events = POLLOUT};
  while (poll(&socket, 1, -1) < 0) {
    if (errno != EINTR) return errno;
  }
  int failure = 0;
  socklen_t size = sizeof failure;
  return getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &failure, &size) == 0 ? failure : errno;
}

union descriptor_message {
  struct cmsghdr header;
  char space[CMSG_SPACE(2 * sizeof(int))];
};

long clinux_send_descriptors(int socket, const void *bytes, size_t size, const int descriptors[2]) {
  union descriptor_message control = {0};
  struct iovec data = {.iov_base = (void *)bytes, .iov_len = size};
  struct msghdr message = {.msg_iov = &data, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
  control.header.cmsg_level = SOL_SOCKET;
  control.header.cmsg_type = SCM_RIGHTS;
  control.header.cmsg_len = CMSG_LEN(2 * sizeof(int));
  memcpy(CMSG_DATA(&control.header), descriptors, 2 * sizeof(int));
  return sendmsg(socket, &message, MSG_NOSIGNAL);
}

long clinux_receive_descriptors(int socket, void *bytes, size_t size, int descriptors[2]) {
  union descriptor_message control = {0};
  struct iovec data = {.iov_base = bytes, .iov_len = size};
  struct msghdr message = {.msg_iov = &data, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
  long count = recvmsg(socket, &message, MSG_WAITALL | MSG_CMSG_CLOEXEC);
  descriptors[0] = descriptors[1] = -1;
  struct cmsghdr *header = count < 0 ? NULL : CMSG_FIRSTHDR(&message);
  if (header != NULL && header->cmsg_type == SCM_RIGHTS) memcpy(descriptors, CMSG_DATA(header), header->cmsg_len - CMSG_LEN(0));
  return count;
}

int clinux_drop_privileges(uint32_t id) {
  bool dropped = setgroups(0, NULL) == 0 && setgid(id) == 0 && setuid(id) == 0 && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0;
  return dropped ? 0 : errno;
}

int clinux_drop_capabilities(bool keeps_low_ports) {
  struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
  uint32_t kept = keeps_low_ports ? CAP_TO_MASK(CAP_NET_BIND_SERVICE) : 0;
  struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {{.effective = kept, .permitted = kept}};
  return syscall(SYS_capset, &header, sets) == 0 ? 0 : errno;
}

bool clinux_has_exact_ctime(int descriptor) {
  const uint32_t zfs = 0x2fc12fc1;
  struct statfs status;
  if (fstatfs(descriptor, &status) != 0) return false;
  uint32_t type = (uint32_t)status.f_type;
  return type == EXT4_SUPER_MAGIC || type == XFS_SUPER_MAGIC || type == BTRFS_SUPER_MAGIC || type == F2FS_SUPER_MAGIC ||
         type == OVERLAYFS_SUPER_MAGIC || type == zfs;
}

bool clinux_is_direct_writer(const char *pid, const char *descriptor, uint64_t *inode) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%s/fdinfo/%s", pid, descriptor);
  FILE *info = fopen(path, "re");
  if (!info) return false;
  unsigned flags = 0;
  int fields = fscanf(info, "pos: %*s flags: %o mnt_id: %*s ino: %" SCNu64, &flags, inode);
  fclose(info);
  if (!(flags & O_DIRECT) || (flags & O_ACCMODE) == O_RDONLY) return false;
  if (fields == 2) return true;
  // Linux before 5.14 does not list the inode.
  struct stat status;
  snprintf(path, sizeof path, "/proc/%s/fd/%s", pid, descriptor);
  if (stat(path, &status) != 0) return false;
  *inode = status.st_ino;
  return true;
}

bool clinux_has_mount_setattr(void) {
  // A kernel that has the call rejects the size of 0.
  return syscall(SYS_mount_setattr, -1, "", 0, NULL, (size_t)0) < 0 && errno == EINVAL;
}

int clinux_open_process(int pid) { return (int)syscall(SYS_pidfd_open, pid, 0); }

int clinux_take_descriptor(int pid, int descriptor) {
  int process = clinux_open_process(pid);
  if (process < 0) return -1;
  int copy = (int)syscall(SYS_pidfd_getfd, process, descriptor, 0);
  close(process);
  return copy;
}

static void *open_namespace_root(void *namespace) {
  bool entered = unshare(CLONE_FS) == 0 && setns(*(int *)namespace, CLONE_NEWNS) == 0;
  int root = entered ? open("/", O_PATH | O_CLOEXEC) : -1;
  return (void *)(intptr_t)(root < 0 ? -errno : root);
}

int clinux_open_namespace_root(int pid) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%d/ns/mnt", pid);
  int namespace = open(path, O_RDONLY | O_CLOEXEC);
  if (namespace < 0) return -errno;
  // The namespace is entered on a thread that runs nothing else, so that no library is loaded from the container.
  pthread_t thread;
  void *result = NULL;
  int failure = pthread_create(&thread, NULL, open_namespace_root, &namespace);
  if (failure == 0) pthread_join(thread, &result);
  close(namespace);
  return failure == 0 ? (int)(intptr_t)result : -failure;
}

int clinux_enlarge_pipe(int descriptor, int bytes) {
  fcntl(descriptor, F_SETPIPE_SZ, bytes);
  return fcntl(descriptor, F_GETPIPE_SZ);
}

int clinux_unread_bytes(int descriptor) {
  int bytes = 0;
  ioctl(descriptor, FIONREAD, &bytes);
  return bytes;
}
