package import ClusterModel
import ClusterSecurity
import FoundationEssentials

/// The file that lists the default ports which Warren has given up to tasks on this node. It lets a starting daemon
/// avoid those ports without asking a manager.
package struct YieldRecord: Sendable {
  private let directory: String
  private var file: PrivateFile { PrivateFile("\(directory)/yielded-ports.json") }

  package init(dataDirectory: String) { directory = "\(dataDirectory)/network" }

  /// Returns an empty list if the file is missing or damaged. The node then asks a manager again.
  package func read() -> [OwnPort] {
    (try? file.read().map { try JSONDecoder().decode([OwnPort].self, from: Data($0)) }) ?? []
  }

  func write(_ ports: [OwnPort]) throws {
    if ports.isEmpty { return file.remove() }
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    try file.write(Array(JSONEncoder().encode(ports)))
  }
}
