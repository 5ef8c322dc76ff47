#pragma once

// What the Glibc module leaves out, or attributes to other modules depending on what else is imported (struct stat, struct timespec).

#include <malloc.h>
#include <fts.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/timex.h>
#include <sys/xattr.h>

/// What stat(2) tells about a file.
struct clinux_file {
  uint64_t inode;
  int64_t size;
  /// S_IFMT and permissions.
  uint32_t mode;
  uint32_t uid;
  uint32_t gid;
  /// Of a device.
  uint32_t major;
  uint32_t minor;
};

/// stat(2). False when there is no such file.
bool clinux_stat(const char *path, struct clinux_file *file);
/// lstat(2). False when there is no such file.
bool clinux_lstat(const char *path, struct clinux_file *file);
/// fstat(2).
bool clinux_fstat(int descriptor, struct clinux_file *file);

/// When a file was made (statx(2)), in nanoseconds since 1970; 0 where the file system does not keep it, -1 when there is no such file.
int64_t clinux_birth(const char *path);

/// Waits until all of the file system that a folder is on has been written to its disk (syncfs(2)). 0, or errno.
int clinux_sync_file_system(const char *folder);

/// Whether a file is on ext4, XFS, btrfs, F2FS, ZFS or overlayfs, where a write to a clean page moves its ctime at once.
bool clinux_has_exact_ctime(int descriptor);

/// Whether a descriptor of a process is open for writing with O_DIRECT, whose value differs between architectures.
/// If so, it sets `inode`.
bool clinux_is_direct_writer(const char *pid, const char *descriptor, uint64_t *inode);

/// Whether the kernel has mount_setattr(2), which came with Linux 5.12.
bool clinux_has_mount_setattr(void);

/// CLOCK_REALTIME in nanoseconds.
int64_t clinux_realtime(void);

/// posix_spawn_file_actions_addclosefrom_np(3).
int clinux_spawn_close_from(void *file_actions, int first);

/// Makes a network namespace whose loopback is up, and mounts it on a new, empty file `folder/name`, as ip-netns(8) does.
///
/// The calling thread stays in its own. Nothing is left behind on failure.
/// Returns 0, or the errno of the call that failed, whose name is then in `call`.
int clinux_make_network_namespace(const char *folder, const char *name, const char **call);

/// Unmounts a namespace and removes the file it was mounted on. 0, or errno.
int clinux_remove_network_namespace(const char *path);

/// Moves the calling thread into a network namespace (a file, as /run/netns/NAME). 0, or errno.
int clinux_enter_network_namespace(const char *path);

/// A socket that is closed on exec(2), in a network namespace (a file, as /run/netns/NAME; NULL for the caller's own),
/// in which the caller itself never is.
///
/// Returns 0, or the errno of the call that failed, whose name is then in `call`.
int clinux_socket_in_namespace(const char *path, int family, int type, int protocol, int *descriptor, const char **call);

/// Waits until a connect(2) that was in progress has ended; shutdown(2), too, ends it. 0, or errno.
int clinux_finish_connecting(int descriptor);

/// send(2) on a unix socket, with two descriptors attached (SCM_RIGHTS, see unix(7)).
long clinux_send_descriptors(int socket, const void *bytes, size_t size, const int descriptors[2]);

/// recv(2) of all `size` bytes, with the descriptors that were attached to them; -1 for each that is missing.
long clinux_receive_descriptors(int socket, void *bytes, size_t size, int descriptors[2]);

/// Makes this the process's only user and group, for good. 0, or errno.
int clinux_drop_privileges(uint32_t id);

/// Takes all capabilities from the calling thread, for good, or all but CAP_NET_BIND_SERVICE. 0, or errno.
int clinux_drop_capabilities(bool keeps_low_ports);

/// A copy of another process's descriptor, by pidfd_getfd(2); -1 when that fails.
int clinux_take_descriptor(int pid, int descriptor);

/// An O_PATH descriptor for the root of a process's mount namespace. Unlike /proc/PID/root, chroot(2) does not move it.
/// Minus errno on failure.
int clinux_open_namespace_root(int pid);

/// Allocates a nameless file of this size in the directory, and releases it again. 0, or errno.
int clinux_probe_allocation(const char *directory, int64_t bytes);

/// Allocates the first bytes of a file without changing its size, if its file system can; see fallocate(2).
void clinux_preallocate(const char *path, int64_t bytes);

/// Gives the calling thread, for good, the lowest priority for the processor and the idle class for disks.
void clinux_make_thread_idle(void);

/// Gives the calling thread, for good, the priorities of `nice -n 5 ionice -c best-effort -n 7`.
void clinux_make_thread_background(void);
