#pragma once

// Calls that Swift's Glibc module lacks, or whose types (struct stat, struct timespec) it attributes to other modules
// depending on what else is imported.

#include <malloc.h>
#include <fts.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/fsuid.h>
#include <sys/timex.h>
#include <sys/xattr.h>

/// What stat(2) tells about a file.
struct clinux_file {
  uint64_t inode;
  int64_t size;
  /// The file's type (S_IFMT) and permissions.
  uint32_t mode;
  uint32_t uid;
  uint32_t gid;
  /// The device numbers, if the file is a device.
  uint32_t major;
  uint32_t minor;
};

/// Calls stat(2). Returns false if that fails, as for a missing file.
bool clinux_stat(const char *path, struct clinux_file *file);
/// Calls lstat(2). Returns false if that fails, as for a missing file.
bool clinux_lstat(const char *path, struct clinux_file *file);
bool clinux_fstat(int descriptor, struct clinux_file *file);

/// Returns a file's creation time from statx(2), in nanoseconds since 1970. Returns 0 if the file system does not
/// record it, and -1 if there is no such file.
int64_t clinux_birth(const char *path);

/// Flushes the folder's whole file system to disk with syncfs(2). Returns 0 or errno.
int clinux_sync_file_system(const char *folder);

/// Whether a file is on ext4, XFS, btrfs, F2FS, ZFS or overlayfs, where writing to a clean page updates ctime at once.
bool clinux_has_exact_ctime(int descriptor);

/// Whether a process's descriptor is open for writing with O_DIRECT, a flag whose value differs between architectures.
/// If so, the file's inode is stored in `inode`.
bool clinux_is_direct_writer(const char *pid, const char *descriptor, uint64_t *inode);

/// Whether the kernel has mount_setattr(2), which came with Linux 5.12.
bool clinux_has_mount_setattr(void);

/// CLOCK_REALTIME in nanoseconds.
int64_t clinux_realtime(void);

/// posix_spawn_file_actions_addclosefrom_np(3).
int clinux_spawn_close_from(void *file_actions, int first);

/// Creates a network namespace with its loopback up, and mounts it on a new file `folder/name`, as ip-netns(8) does.
///
/// The calling thread stays in its own namespace. Nothing is left behind on failure.
/// Returns 0, or the errno of the call that failed, whose name is then in `call`.
int clinux_make_network_namespace(const char *folder, const char *name, const char **call);

/// Unmounts a namespace and removes the file that it was mounted on. Returns 0 or errno.
int clinux_remove_network_namespace(const char *path);

/// Moves the calling thread into the network namespace at `path`, such as /run/netns/NAME. Returns 0 or errno.
int clinux_enter_network_namespace(const char *path);

/// Creates a close-on-exec socket in the network namespace at `path`, or in the caller's own if `path` is NULL. The
/// calling thread never enters that namespace.
/// Returns 0, or the errno of the call that failed, whose name is then in `call`.
int clinux_socket_in_namespace(const char *path, int family, int type, int protocol, int *descriptor, const char **call);

/// Waits until a pending connect(2) has finished, or was aborted by shutdown(2). Returns 0 or errno.
int clinux_finish_connecting(int descriptor);

/// send(2) on a unix socket, with two descriptors attached (SCM_RIGHTS, see unix(7)).
long clinux_send_descriptors(int socket, const void *bytes, size_t size, const int descriptors[2]);

/// Receives all `size` bytes, and the two descriptors attached to them. A missing descriptor is set to -1.
long clinux_receive_descriptors(int socket, void *bytes, size_t size, int descriptors[2]);

/// Permanently makes `id` the process's only user and group. Returns 0 or errno.
int clinux_drop_privileges(uint32_t id);

/// Permanently drops the calling thread's capabilities, optionally except CAP_NET_BIND_SERVICE. Returns 0 or errno.
int clinux_drop_capabilities(bool keeps_low_ports);

/// Returns a descriptor that becomes readable when the process ends, with pidfd_open(2). Returns -1 on failure.
int clinux_open_process(int pid);

/// Duplicates another process's descriptor with pidfd_getfd(2). Returns -1 on failure.
int clinux_take_descriptor(int pid, int descriptor);

/// Returns an O_PATH descriptor for the root of a process's mount namespace, or a negated errno. Unlike /proc/PID/root,
/// this root is not affected by chroot(2).
int clinux_open_namespace_root(int pid);

/// Allocates an unnamed file of this size in the directory, and releases it again. Returns 0 or errno.
int clinux_probe_allocation(const char *directory, int64_t bytes);

/// Writes and syncs one byte in a file without a name, which no program sees and no crash leaves behind. Errors are
/// ignored: the caller only wants to know whether the call returns.
void clinux_probe_write(const char *directory);

/// Allocates the first bytes of a file without changing its size, if its file system can; see fallocate(2).
void clinux_preallocate(const char *path, int64_t bytes);

/// Permanently gives the calling thread the lowest CPU priority and the idle I/O class.
void clinux_make_thread_idle(void);

/// Permanently gives the calling thread the priorities of `nice -n 5 ionice -c best-effort -n 7`.
void clinux_make_thread_background(void);

/// Tries to give a pipe this capacity, and returns the capacity that it has then; see F_SETPIPE_SZ in fcntl(2).
int clinux_enlarge_pipe(int descriptor, int bytes);

/// Returns the number of bytes that wait in a pipe; 0 on failure.
int clinux_unread_bytes(int descriptor);
