import ClusterModel
import WarrenAPI

extension Timestamp {
  package var inWholeSeconds: String { Timestamp(seconds: wire.seconds).wire.rfc3339 }
}
