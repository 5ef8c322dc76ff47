import Foundation

/// Reads the records that `TakeoverRecords` keeps in the data directory while a takeover from Docker has not ended.
enum UnfinishedTakeovers {
  private struct Record: Decodable { let stacks: [String] }

  static func stacks(in dataDirectory: String) -> [String] {
    let directory = "\(dataDirectory)/takeovers"
    let names = (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
    return names.filter { $0.hasSuffix(".json") }.sorted().flatMap { name in
      let json = FileManager.default.contents(atPath: "\(directory)/\(name)") ?? Data()
      // A record of 0.4.0 has one stack, after which its file is named.
      return (try? JSONDecoder().decode(Record.self, from: json))?.stacks ?? [String(name.dropLast(".json".count))]
    }
  }
}
