import ClusterModel
import Foundation
import Yams

/// The devices that the node's Container Device Interface (CDI) files define. An unusable file is skipped.
struct CDIRegistry {
  private struct Entry {
    let file: String
    let spec: CDISpec
    let device: CDISpec.Device
  }

  /// The CDI directories. A device in a later directory overrides an earlier one of the same name.
  static let directories = ["/etc/cdi", "/var/run/cdi"]
  private static let mostFileBytes = 4 << 20

  private var entries: [String: Entry] = [:]
  private(set) var problems: [String] = []

  var names: [String] { entries.keys.sorted() }

  init(directories: [String] = Self.directories) {
    for directory in directories {
      var found: [Entry] = []
      for file in Self.files(in: directory) {
        do {
          let spec = try Self.read(file)
          found += spec.devices.map { Entry(file: file, spec: spec, device: $0) }
        } catch {
          problems.append("\(file) cannot be used: \(Self.reason(for: error))")
        }
      }
      for (name, same) in Dictionary(grouping: found, by: { "\($0.spec.kind)=\($0.device.name)" }).sorted(on: \.key) {
        entries[name] = same.count == 1 ? same.first : nil
        if same.count > 1 { problems.append("\(name) is defined in \(same.map(\.file).joined(separator: " and "))") }
      }
    }
  }

  static func files(in directory: String) -> [String] {
    fileNames(in: directory).filter { $0.hasSuffix(".json") || $0.hasSuffix(".yaml") }.sorted().map {
      "\(directory)/\($0)"
    }
  }

  /// Returns the changes that these devices require in a container's spec, in the order in which to apply them.
  func edits(for names: [String]) throws(WarrenError) -> [CDISpec.Edits] {
    var edits: [CDISpec.Edits?] = []
    var files: Set<String> = []
    for name in names {
      guard let entry = entries[name] else {
        let advice = "have the vendor's tool write one file for it to /etc/cdi or /var/run/cdi"
        let parts = ["there is no CDI device \(name) on this node"] + problems.prefix(2) + [advice]
        throw WarrenError(.failedPrecondition, parts.joined(separator: "; "))
      }
      if files.insert(entry.file).inserted { edits.append(entry.spec.containerEdits) }
      edits.append(entry.device.containerEdits)
    }
    return edits.compactMap(\.self)
  }

  private static func read(_ file: String) throws -> CDISpec {
    let handle = try FileHandle(forReadingFrom: URL(filePath: file))
    let data = try handle.read(upToCount: mostFileBytes + 1) ?? Data()
    if data.count > mostFileBytes { throw WarrenError(.resourceExhausted, "it is larger than 4 MiB") }
    let spec =
      try file.hasSuffix(".json")
      ? JSONDecoder().decode(CDISpec.self, from: data) : YAMLDecoder().decode(CDISpec.self, from: data)
    guard ["0.", "1."].contains(where: spec.cdiVersion.hasPrefix) else {
      throw WarrenError(.unimplemented, "Warren does not know cdiVersion \(spec.cdiVersion.quoted)")
    }
    if let name = spec.devices.map({ "\(spec.kind)=\($0.name)" }).first(where: { !CDIName.isValid($0) }) {
      throw WarrenError(.invalidArgument, "\(name.quoted) is not a device name")
    }
    let edits = [spec.containerEdits] + spec.devices.map(\.containerEdits)
    if edits.contains(where: { $0?.intelRdt != nil || $0?.netDevices?.isEmpty == false }) {
      throw WarrenError(.unimplemented, "Warren supports neither intelRdt nor netDevices")
    }
    return spec
  }

  private static func reason(for error: any Error) -> String {
    switch error as? DecodingError {
    case .keyNotFound(let key, _): "the key \(key.stringValue) is missing"
    case .dataCorrupted(let place), .typeMismatch(_, let place), .valueNotFound(_, let place):
      place.codingPath.last { $0.intValue == nil }.map { "the value of \($0.stringValue) is not valid" }
        ?? "it is not valid JSON or YAML, or not a mapping"
    default: (error as? WarrenError)?.message ?? error.localizedDescription
    }
  }
}
