extension ClusterNode {
  /// The size limit, in bytes, of a node's description and addresses together.
  private static let longestDescription = 4096

  /// Checks what a node reports about itself before it is stored.
  /// - Throws: `invalidArgument` naming the value that is wrong.
  package func validate() throws(WarrenError) {
    try Self.validate(id: id)
    try LabelRules.validate(labels, of: "node")
    try description.underlay?.validate(of: id)
    if Set(description.ownPorts.map(\.use)).count != description.ownPorts.count {
      throw .invalid("the ports of node \(id) are not valid", "a use is listed twice", "list each use once")
    }
    if roles.isEmpty {
      throw .invalid("node \(id) has no role", "it is neither manager nor worker", "start it as one of them")
    }
    if description.devices?.approximateBytes ?? 0 > NodeDevices.mostBytes {
      throw .invalid("the devices of node \(id) are not valid", "their list is too long", "report fewer")
    }
    let size = description.approximateBytes + apiAddress.utf8.count + raftAddress.utf8.count
    if size > Self.longestDescription {
      throw .invalid(
        "the description of node \(id) is not valid", "it has \(size) bytes",
        "keep it within \(Self.longestDescription)")
    }
  }

  /// A node id must look like a host name, because it appears in lists, file names and container labels.
  package static func validate(id: NodeID) throws(WarrenError) {
    let text = id.rawValue
    let what = "node id \(text.quoted) is not valid"
    let remedy =
      "use 1 to 253 letters, digits, dots, hyphens and underscores, beginning with a letter or digit (--node-id)"
    if text.isEmpty { throw .invalid(what, "it is empty", remedy) }
    if text.utf8.count > 253 { throw .invalid(what, "it has \(text.utf8.count) characters", remedy) }
    if let bad = text.firstForbidden(allowing: "._-") {
      throw .invalid(what, "it contains \(bad.quoted)", remedy)
    }
    if text.unicodeScalars.first?.isASCIIAlphanumeric != true {
      throw .invalid(what, "it does not begin with a letter or digit", remedy)
    }
  }
}

extension NodeDescription {
  fileprivate var approximateBytes: Int {
    let texts = [hostname, os, architecture, runtimeVersion, warrenVersion, kernel, dataDirectory, bootID]
    return texts.reduce(unknown.bytes.count + resources.unknown.bytes.count) { $0 + $1.utf8.count }
  }
}
