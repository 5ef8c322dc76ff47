extension ClusterVolume {
  /// The data's place, for messages: `volume pgdata on node n1`, or `/srv/db on node n1`.
  package var placeText: String { (isPath ? path : "volume \(name)") + (nodeID.map { " on node \($0)" } ?? "") }

  package func finding(_ kind: Finding.Kind, _ text: String) -> Finding {
    var finding = Finding(kind, ObjectName(.volume, name), on: nodeID, text: text)
    finding.path = hostPath ?? ""
    return finding
  }
}
