import ClusterModel
import Foundation

/// A snapshot's metadata is stored in restic's tags, so a repository can be listed and restored without the cluster.
extension BackupSnapshot {
  /// An element of `restic snapshots --json`.
  struct Listed: Decodable {
    var id: String
    var time: String
    var hostname: String?
    var paths: [String]?
    var tags: [String]?
    var original: String?
  }

  static let incompleteTag = "incomplete"
  /// The characters that need no percent-encoding in a tag. restic splits tags at commas and trims spaces.
  private static let plain = CharacterSet.alphanumerics.union(CharacterSet(charactersIn: "._-/@"))

  /// The snapshot's tags, each as `KEY=VALUE` or `KEY=VALUE:VALUE`, with the values percent-encoded.
  var tags: [String] {
    var tags = isEmpty ? ["empty"] : []
    func add(_ key: String, _ values: String...) {
      let text = values.map { $0.addingPercentEncoding(withAllowedCharacters: Self.plain) ?? "" }.joined(separator: ":")
      if !text.isEmpty { tags.append("\(key)=\(text)") }
    }
    add("warren", kind.rawValue)
    add("cluster", cluster.rawValue)
    add("generation", generation)
    for image in images { add("image", image) }
    guard let volume else { return tags }
    add("volume", volume.id.rawValue)
    add("node", volume.nodeID?.rawValue ?? "")
    add("stack", stack)
    add("epoch", "\(volume.epochStart?.nanosecondsSinceEpoch ?? 0)")
    add("moment", moment, "\(members)")
    add("allocated", allocatedBytes.map { "\($0)" } ?? "")
    add("path", volume.path)
    add("device", volume.options.boundPath ?? "")
    if volume.needsMount { add("mount", volume.options.type) }
    if let origin = volume.origin { add("origin", origin.project, origin.path) }
    if let owner = volume.owner {
      add("owner", owner.serviceID.rawValue, owner.serviceName, "\(owner.slot)", owner.target)
    }
    for user in volume.lastUsers.suffix(16) { add("user", user.service, user.stack, "\(user.slot)") }
    for (key, value) in volume.labels.sorted(by: <) where value.utf8.count <= 1024 { add("label", key, value) }
    return tags
  }

  /// Returns nil for a snapshot that Warren did not make. Values that are used in paths are validated, because any node
  /// can write snapshots.
  init?(_ listed: Listed) {
    let tags = listed.tags ?? []
    func all(_ key: String, count: Int) -> [[String]] {
      tags.filter { $0.hasPrefix("\(key)=") }
        .map { $0.dropFirst(key.count + 1).components(separatedBy: ":").compactMap(\.removingPercentEncoding) }
        .filter { $0.count == count }
    }
    func one(_ key: String) -> String? { all(key, count: 1).first?.first }
    guard let kind = one("warren").flatMap(Kind.init), let cluster = one("cluster"),
      let time = Timestamp(restic: listed.time), listed.id.count == 64, listed.id.allSatisfy(\.isHexDigit),
      let top = listed.paths?.first?.split(separator: "/").last, top != ".", top != ".."
    else { return nil }
    self.init(name: listed.hostname ?? "", kind: kind, cluster: ClusterID(cluster), time: time)
    id = listed.id
    self.top = String(top)
    generation = one("generation") ?? ""
    stack = one("stack") ?? ""
    isEmpty = tags.contains("empty")
    allocatedBytes = one("allocated").flatMap { Int64($0) }
    isIncomplete = tags.contains(Self.incompleteTag)
    isRewritten = listed.original != nil && !isIncomplete
    epochStart = one("epoch").flatMap { Int64($0) }.map(Timestamp.init(nanosecondsSinceEpoch:))
    images = all("image", count: 1).map { $0[0] }
    if let values = all("moment", count: 2).first {
      moment = values[0]
      members = Int(values[1]) ?? 1
    }
    guard let volumeID = one("volume") else { return }
    var record = ClusterVolume(id: VolumeID(volumeID), name: name)
    record.nodeID = one("node").map { NodeID($0) }
    record.path = one("path") ?? ""
    if record.isPath, name.hasSuffix(":\(record.path)") { record.name = record.path }
    if let device = one("device") { record.options = VolumeOptions(["type": "none", "o": "bind", "device": device]) }
    if let type = one("mount") { record.options = VolumeOptions(["type": type]) }
    record.origin = all("origin", count: 2).first.map { .init(project: $0[0], path: $0[1]) }
    record.owner = all("owner", count: 4).first.map {
      .init(serviceID: ServiceID($0[0]), serviceName: $0[1], slot: Int($0[2]) ?? 0, target: $0[3])
    }
    record.lastUsers = all("user", count: 3).map { .init(service: $0[0], stack: $0[1], slot: Int($0[2]) ?? 0) }
    for label in all("label", count: 2) { record.labels[label[0]] = label[1] }
    volume = record
  }
}

extension Timestamp {
  /// Parses RFC 3339. The fraction is parsed separately, because `Date` would round it.
  init?(restic text: String) {
    guard let match = text.wholeMatch(of: /([0-9T:-]{19})(?:\.([0-9]{1,9}))?(Z|[+-][0-9:]+)/),
      let date = try? Date("\(match.1)\(match.3)", strategy: .iso8601)
    else { return nil }
    let fraction = Int32("\(match.2 ?? "")000000000".prefix(9)) ?? 0
    self.init(seconds: Int64(date.timeIntervalSince1970), nanoseconds: fraction)
  }

  /// The time in UTC, in the format of restic's `--time`.
  var resticText: String {
    let (seconds, fraction) = nanosecondsSinceEpoch.quotientAndRemainder(dividingBy: 1_000_000_000)
    let whole = Date(timeIntervalSince1970: Double(seconds)).ISO8601Format().dropLast().replacing("T", with: " ")
    return "\(whole).\(String(fraction + 1_000_000_000).dropFirst())"
  }
}
