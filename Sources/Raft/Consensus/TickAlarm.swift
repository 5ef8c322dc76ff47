import ClusterModel
import Glibc

/// A timed sleep that another thread can interrupt. `DispatchSemaphore` is not used because its timeout follows the
/// wall clock, so setting the machine's clock back would stop Raft's ticks.
///
/// `@unchecked Sendable`: `mutex` guards `isSignalled`.
final class TickAlarm: @unchecked Sendable {
  private let mutex = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
  private let condition = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)
  private var isSignalled = false

  init() {
    var attributes = pthread_condattr_t()
    pthread_condattr_init(&attributes)
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC)
    pthread_cond_init(condition, &attributes)
    pthread_condattr_destroy(&attributes)
    pthread_mutex_init(mutex, nil)
  }

  deinit {
    pthread_cond_destroy(condition)
    pthread_mutex_destroy(mutex)
    condition.deallocate()
    mutex.deallocate()
  }

  /// Wakes the sleeping thread. If no thread is sleeping, the next call of `sleep` returns at once.
  func signal() {
    pthread_mutex_lock(mutex)
    isSignalled = true
    pthread_mutex_unlock(mutex)
    pthread_cond_signal(condition)
  }

  /// - Returns: whether a signal ended the sleep.
  @discardableResult
  func sleep(for duration: Duration) -> Bool {
    var deadline = timespec()
    clock_gettime(CLOCK_MONOTONIC, &deadline)
    let nanoseconds = deadline.tv_nsec + Int(max(duration, .zero).nanoseconds)
    deadline.tv_sec += nanoseconds / 1_000_000_000
    deadline.tv_nsec = nanoseconds % 1_000_000_000
    pthread_mutex_lock(mutex)
    defer { pthread_mutex_unlock(mutex) }
    while !isSignalled, pthread_cond_timedwait(condition, mutex, &deadline) == 0 {}
    return exchange(&isSignalled, with: false)
  }
}
