import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct SnapshotRow: ListDisplayable {
  static let header = ["ID", "TIME", "NAME", "KIND", "NODE", "DESTINATION", "CLUSTER"]
  static let emptyText = "No snapshots found"

  let snapshot: Warren_V1_BackupSnapshot

  var identifier: String { snapshot.id }
  var cells: [String] {
    let flaws = [
      (snapshot.incomplete, "incomplete"), (snapshot.rewritten, "rewritten"), (snapshot.superseded, "superseded"),
      (snapshot.damaged, "damaged"),
    ]
    let kind = snapshot.kind + flaws.filter(\.0).map { " (\($0.1))" }.joined()
    let time = snapshot.hasTime ? TimeText.wholeSeconds(snapshot.time) : ""
    let id = String(snapshot.id.prefix(8))
    return [id, time, snapshot.name, kind, snapshot.nodeID, snapshot.destination, snapshot.clusterID].map(\.orDash)
  }
}
