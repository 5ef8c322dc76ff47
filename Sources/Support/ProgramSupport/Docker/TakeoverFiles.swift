import FoundationEssentials

/// The files in a node's data directory in which takeovers from Docker keep their records.
package enum TakeoverFiles {
  /// The raw value ends the name of a record's file.
  package enum State: String, Sendable {
    case unfinished = ".json"
    case finished = ".finished"
  }

  private struct Record: Decodable { let stacks: [String] }

  package static func directory(in dataDirectory: String) -> String { "\(dataDirectory)/takeovers" }

  /// The stacks of the takeovers in this state. Only root can read them.
  package static func stacks(_ state: State, in dataDirectory: String) -> [String] {
    let directory = directory(in: dataDirectory)
    let names = (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
    return names.filter { $0.hasSuffix(state.rawValue) }.sorted().flatMap { name in
      let json = FileManager.default.contents(atPath: "\(directory)/\(name)") ?? Data()
      // A record of 0.4.0 has one stack, after which its file is named.
      return (try? JSONDecoder().decode(Record.self, from: json))?.stacks ?? [
        String(name.dropLast(state.rawValue.count))
      ]
    }
  }
}
