import CLinux
import ServiceLifecycle

/// Keeps the process small. By default, glibc holds on to freed memory and creates an arena for each thread.
package struct Memory: Service {
  private static let interval = Duration.seconds(60)

  /// Limits malloc to two arenas, which is enough for the few threads that allocate at once. Also fixes the mmap
  /// threshold, so that large blocks such as snapshots return to the system when freed and do not fragment an arena.
  /// The buffers of a transfer stay below both thresholds; otherwise the kernel would clear new pages for each one.
  /// Must be called before any thread is started.
  package static func prepare() {
    mallopt(M_ARENA_MAX, 2)
    mallopt(M_MMAP_THRESHOLD, 2 << 20)
    mallopt(M_TRIM_THRESHOLD, 8 << 20)
  }

  /// Returns freed memory to the system.
  static func trim() { malloc_trim(0) }

  /// Trims periodically, so that the process shrinks within a minute of a burst.
  package func run() async throws {
    try? await cancelWhenGracefulShutdown {
      while true {
        try await Task.sleep(for: Self.interval)
        Self.trim()
      }
    }
  }
}
