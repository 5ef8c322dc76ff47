import ClientKit
import ClusterModel
import Foundation
import ProgramSupport
import SystemPackage

/// Stores `TakeoverRecord`s as files in a node's data directory.
///
/// The record of a finished takeover is kept for an undo, in a `.finished` file. `warren doctor` and Warren 0.4.0 would
/// treat a `.json` file as an unfinished takeover.
package struct TakeoverRecords: Sendable {
  let directory: String
  private let host: TakeoverHost

  init(on node: ClusterNode, _ host: TakeoverHost = .local) {
    directory = TakeoverFiles.directory(in: node.description.dataDirectory)
    self.host = host
  }

  /// Runs `body` under the lock that allows one takeover at a time.
  func locked<Value: Sendable>(_ body: () async throws -> Value) async throws -> Value {
    let conflict = WarrenError(.conflict, "another takeover from Docker runs on \(place); wait for it to end")
    if let destination = host.destination {
      guard let value = try await destination.locking(directory, body) else { throw conflict }
      return value
    }
    mkdir(directory, 0o700)
    guard let lock = try? FileDescriptor.open(directory, .readOnly, options: .closeOnExec) else {
      throw WarrenError(.failedPrecondition, "cannot create \(directory); check that disk")
    }
    defer { try? lock.close() }
    guard flock(lock.rawValue, LOCK_EX | LOCK_NB) == 0 else { throw conflict }
    return try await body()
  }

  private var place: String { host.destination?.description ?? "this machine" }

  func unfinished() async throws -> [TakeoverRecord] { try await read(.unfinished) }

  func finished() async throws -> [TakeoverRecord] { try await read(.finished) }

  func all() async throws -> [TakeoverRecord] { try await (unfinished() + finished()).distinct(by: \.name) }

  func write(_ record: TakeoverRecord) async throws {
    let isFinished = record.stage == .finished
    let path = path(of: record, isFinished ? .finished : .unfinished)
    let json = try JSONEncoder().encode(record)
    // Check the size, because a connection that breaks looks like the end of the input.
    try await host.script(
      #"umask 077; cat >"$1.new"; [ "$(wc -c <"$1.new")" = "$2" ]; sync "$1.new"; mv "$1.new" "$1"; sync "${1%/*}""#,
      [path, "\(json.count)"], input: String(decoding: json, as: UTF8.self), to: "write \(path)")
    // If a crash leaves both files behind, the unfinished record is used. That is safe for both a takeover and an undo.
    try await remove(self.path(of: record, isFinished ? .unfinished : .finished))
  }

  func remove(_ record: TakeoverRecord) async throws {
    for state in [TakeoverFiles.State.finished, .unfinished] { try await remove(path(of: record, state)) }
  }

  private func path(of record: TakeoverRecord, _ state: TakeoverFiles.State) -> String {
    "\(directory)/\(record.name)\(state.rawValue)"
  }

  /// Removes a file, and throws if it remains: a leftover unfinished record would block every later deploy.
  private func remove(_ path: String) async throws {
    try await host.script(#"[ ! -e "$1" ] || { rm -f -- "$1"; sync "${1%/*}"; }"#, [path], to: "remove \(path)")
  }

  private func read(_ state: TakeoverFiles.State) async throws -> [TakeoverRecord] {
    try await files(endingIn: state.rawValue).map { name, json in
      if let record = TakeoverRecord.decode(json, name: String(name.dropLast(state.rawValue.count))) { return record }
      throw WarrenError(
        .dataLoss,
        "\(directory)/\(name) on \(place) is damaged, or from a later version; "
          + "check Docker's containers and Warren's volumes, and remove it")
    }
  }

  private func files(endingIn suffix: String) async throws -> [(name: String, json: Data)] {
    // Every deploy on a node reads the records, so that starts no process.
    guard host.destination != nil else {
      let names = (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
      return names.filter { $0.hasSuffix(suffix) }.sorted().map {
        ($0, FileManager.default.contents(atPath: "\(directory)/\($0)") ?? Data())
      }
    }
    let script = #"for file in "$1"/*"$2"; do [ ! -e "$file" ] || echo "${file##*/}=$(base64 -w0 "$file")"; done"#
    return try await host.script(script, [directory, suffix], to: "read \(directory)").map(\.keyAndValue).map {
      ($0.key, Data(base64Encoded: $0.value) ?? Data())
    }
  }
}
