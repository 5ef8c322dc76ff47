import ClusterModel
package import ClusterStore
import Orchestration

extension PromotedData {
  /// Replaces a relative path with the volume that was created from its standby. Paths inside the relative path become
  /// subpaths of the volume.
  package func convertPath(with rebinding: Rebinding, in transaction: inout StoreTransaction) throws {
    let before = transaction.view
    let inner = before.volumes.filter { $0.id != old.id && $0.isPath && $0.kind != .superseded && $0.isInside(old) }
    try VolumeRecords.stopUsers(of: inner, now: rebinding.now, in: &transaction)
    var record = record
    record.standby = StandbyPolicy.strictest(of: ([record] + inner).compactMap(\.standby))
    var outer = before.volume(old.id) ?? old
    for path in inner {
      for user in path.lastUsers { outer.addUser(user) }
      try transaction.remove(path)
    }
    try transaction.put(outer)
    try rebinding.rebind(record.allKeys, to: record, in: &transaction)
  }
}
