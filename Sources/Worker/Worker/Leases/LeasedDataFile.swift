import ClusterSecurity
import FoundationEssentials
import Logging

/// Stores `LeasedData` in a file outside the journal. If the journal is lost, tasks are recovered from their
/// containers, but standby plans are not. Only this file then shows which tasks need a lease.
struct LeasedDataFile {
  private let file: PrivateFile
  private let logger: Logger
  private(set) var saved: Set<LeasedData> = []

  /// A damaged file counts as empty, and is rebuilt from the plans in the journal.
  init(path: String, logger: Logger) {
    file = PrivateFile(path)
    self.logger = logger
    do { saved = try file.read().map { try JSONDecoder().decode(Set<LeasedData>.self, from: Data($0)) } ?? [] } catch {
      logger.error("lease.record-unreadable", metadata: ["path": "\(path)", "error": "\(error)"])
    }
  }

  mutating func save(_ leased: Set<LeasedData>) {
    if leased == saved { return }
    do {
      try file.write(Array(JSONEncoder().encode(leased)))
      saved = leased
    } catch {
      logger.warning("lease.record-not-written", metadata: ["error": "\(error)"])
    }
  }
}
