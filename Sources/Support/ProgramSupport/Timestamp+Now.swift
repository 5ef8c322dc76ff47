package import ClusterModel
import Glibc

extension Timestamp {
  /// The system clock's time. Lower layers do not read the clock, but are passed a time or a function.
  package static var now: Timestamp {
    var time = timespec()
    clock_gettime(CLOCK_REALTIME, &time)
    return Timestamp(seconds: Int64(time.tv_sec), nanoseconds: Int32(time.tv_nsec))
  }
}
