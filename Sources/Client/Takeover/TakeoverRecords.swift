import ClusterModel
import ClusterSecurity
import Foundation
import SystemPackage

/// Stores `TakeoverRecord`s as files in a node's data directory.
///
/// The record of a finished takeover is kept for an undo, in a `.finished` file. `warren doctor` and Warren 0.4.0 would
/// treat a `.json` file as an unfinished takeover.
package struct TakeoverRecords: Sendable {
  let directory: String

  init(on node: ClusterNode) { directory = "\(node.description.dataDirectory)/takeovers" }

  /// Takes the lock that allows one takeover at a time. Closing the descriptor releases it.
  func lock() throws -> FileDescriptor {
    mkdir(directory, 0o700)
    guard let lock = try? FileDescriptor.open(directory, .readOnly, options: .closeOnExec) else {
      throw WarrenError(.failedPrecondition, "cannot create \(directory); check that disk")
    }
    if flock(lock.rawValue, LOCK_EX | LOCK_NB) == 0 { return lock }
    try? lock.close()
    throw WarrenError(.conflict, "another takeover from Docker runs on this machine; wait for it to end")
  }

  func unfinished() throws -> [TakeoverRecord] { try read(".json") }

  func finished() throws -> [TakeoverRecord] { try read(".finished") }

  /// - Parameter names: the names of stacks or containers; nil for all records.
  /// - Throws: `notFound` for a name that no record has.
  package func matching(_ names: [String]?) throws -> [TakeoverRecord] {
    let all = try (unfinished() + finished()).distinct(by: \.name)
    guard let names else {
      if all.isEmpty { throw WarrenError(.notFound, "this machine has no takeover to undo") }
      return all
    }
    return try names.map { name in
      if let found = all.first(where: { ($0.stacks + $0.containers.map(\.name)).contains(name) }) { return found }
      let known = all.isEmpty ? "it has none" : "it has one of \(all.map(\.title).joined(separator: ", "))"
      throw WarrenError(.notFound, "this machine has no record of a takeover of \(name.quoted); \(known)")
    }.distinct(by: \.name)
  }

  func write(_ record: TakeoverRecord) throws {
    let isFinished = record.stage == .finished
    try file(record, isFinished: isFinished).write(Array(JSONEncoder().encode(record)))
    // If a crash leaves both files behind, the unfinished record is used. That is safe for both a takeover and an undo.
    try remove(file(record, isFinished: !isFinished))
  }

  func remove(_ record: TakeoverRecord) throws {
    for isFinished in [true, false] { try remove(file(record, isFinished: isFinished)) }
  }

  private func file(_ record: TakeoverRecord, isFinished: Bool) -> PrivateFile {
    PrivateFile("\(directory)/\(record.name).\(isFinished ? "finished" : "json")")
  }

  /// Removes a file, and throws if it remains: a leftover unfinished record would block every later deploy.
  private func remove(_ file: PrivateFile) throws {
    file.remove()
    guard access(file.path, F_OK) == 0 else { return }
    throw WarrenError(.failedPrecondition, "cannot remove \(file.path); check that disk, and remove it")
  }

  private func read(_ suffix: String) throws -> [TakeoverRecord] {
    let names = (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
    return try names.filter { $0.hasSuffix(suffix) }.sorted().map { name in
      let path = "\(directory)/\(name)"
      let json = FileManager.default.contents(atPath: path) ?? Data()
      if let record = TakeoverRecord.decode(json, name: String(name.dropLast(suffix.count))) { return record }
      throw WarrenError(
        .dataLoss,
        "\(path) is damaged, or from a later version; check Docker's containers and Warren's volumes, and remove it")
    }
  }
}
