import ArgumentParser
import ClusterModel
import DockerObjects
import SwiftProtobuf

/// The arguments that Swarm's `inspect` commands share.
struct SwarmInspectOptions: ParsableArguments {
  @Argument(help: "Names or ids.") var names: [String]
  @Option(name: .shortAndLong, help: "json, or a template such as '{{.Spec.Name}}'.") var format: String?

  /// Prints the objects that exist, and then throws if any is missing, as Docker does.
  func print(_ noun: String, find: (String) throws -> DockerDocument?) throws {
    var records: [Google_Protobuf_Struct] = []
    var missing: [String] = []
    for name in names {
      guard let record = try find(name).map({ try Google_Protobuf_Struct(document: $0.body()) }) else {
        missing.append(name)
        continue
      }
      records.append(record)
    }
    try RecordFormat.print(inspected: records, format: format)
    if missing.isEmpty { return }
    throw WarrenError(.notFound, "no such \(noun): \(missing.joined(separator: ", ")); see 'warren docker \(noun) ls'")
  }
}
