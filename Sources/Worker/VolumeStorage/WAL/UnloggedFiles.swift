import FileCopy
import Foundation
import SystemPackage

/// A file of a data directory, or a part of one.
package struct DataFile: Codable, Equatable, Sendable {
  var names: [String]
  var mode: UInt32
  var offset = 0
  var bytes = Data()
}

/// The files of a data directory that PostgreSQL does not write to its log, so that its stream lacks them. All calls
/// block.
package struct UnloggedFiles: Sendable {
  package struct Entry: Hashable, Sendable {
    var names: [String]
    var size: Int
    var changed: Int
  }

  /// The files that the log covers, those of one run of a server, and the server's messages.
  private static let skipped: Set<String> = [
    "base", "global", "pg_commit_ts", "pg_dynshmem", "pg_logical", "pg_multixact", "pg_notify", "pg_replslot",
    "pg_serial", "pg_snapshots", "pg_stat", "pg_stat_tmp", "pg_subtrans", "pg_tblspc", "pg_twophase", "pg_wal",
    "pg_xact", "PG_VERSION", "backup_label", "backup_label.old", "tablespace_map", "postmaster.opts", "postmaster.pid",
    "promote", "recovery.signal", "standby.signal", "current_logfiles", "log", "pg_log", "lost+found", ".warren-new",
  ]
  private static let mostFiles = 100_000
  private static let mostSettingsFiles = 200
  private static let mostSettingsBytes = 128 << 10
  private static let chunkBytes = 2 << 20

  private let data: PostgresData

  package init(of data: PostgresData) { self.data = data }

  /// The small files that may hold settings, such as `pg_hba.conf` and certificates. The top directory's come first.
  package func settings() throws -> [Entry] {
    let all = try files(below: [], mostDepth: 2) {
      $0.count > 1 && $0[0].hasPrefix("pg_") || Self.skipped.contains($0[0])
    }
    let small = all.filter {
      $0.size <= Self.mostSettingsBytes && ![".log", ".csv"].contains(where: $0.names.joined().hasSuffix)
    }
    return Array(small.sorted { $0.names.count < $1.names.count }.prefix(Self.mostSettingsFiles))
  }

  /// All that a stopped server has beside its log: settings, the files of extensions, slots, and unlogged tables.
  package func all() throws -> [Entry] {
    let others = try files(below: []) { Self.skipped.contains($0[0]) } + files(below: ["pg_replslot"]) { _ in false }
    // The tables are empty after a crash anyway.
    guard data.isShutDown else { return others }
    let tables = Set(try unloggedTables())
    if tables.isEmpty { return others }
    return try others
      + files(below: ["base"]) { $0.count == 3 && !tables.contains([$0[1], String($0[2].prefix(while: \.isNumber))]) }
  }

  /// A description of the files that a failover would lose.
  package func losses() throws -> [String] {
    let slots = try data.directory.directory(at: ["pg_replslot"]).names().map(\.text).sorted()
    let quoted = slots.prefix(3).map(\.debugDescription).joined(separator: ", ")
    return (slots.isEmpty ? [] : ["the replication slots \(quoted)"])
      + (try unloggedTables().isEmpty ? [] : ["the rows of unlogged tables"])
  }

  /// The calls of `read` that return the whole files, in one or more batches of a few megabytes.
  package static func batches(of entries: [Entry]) -> [[(entry: Entry, offset: Int)]] {
    var batches: [[(entry: Entry, offset: Int)]] = [[]]
    var bytes = 0
    for entry in entries {
      for offset in stride(from: 0, to: max(entry.size, 1), by: chunkBytes) {
        if bytes >= chunkBytes {
          batches.append([])
          bytes = 0
        }
        batches[batches.count - 1].append((entry, offset))
        bytes += max(min(entry.size - offset, chunkBytes), 4096)
      }
    }
    return batches
  }

  package func read(_ entry: Entry, at offset: Int = 0) throws -> DataFile {
    guard let name = entry.names.last,
      let file = try data.directory.directory(at: entry.names.dropLast()).entry(named: name)
    else { throw Errno.noSuchFileOrDirectory }
    let bytes = Data(try file.bytes(offset..<offset + Self.chunkBytes))
    return DataFile(names: entry.names, mode: try FileStamp(file).mode, offset: offset, bytes: bytes)
  }

  /// Gives a standby server the settings of its primary, and removes those that the primary has removed.
  func takeSettings(_ files: [DataFile]) throws {
    for file in files {
      guard let name = file.names.last, !Self.skipped.contains(file.names[0]) else { throw Errno.invalidArgument }
      let parent = PostgresData(directory: try data.directory.makeDirectory(at: file.names.dropLast()))
      let line = file.names == [PostgresData.standbySettings] ? PostgresSettings.standbyLine : ""
      let bytes = Array(file.bytes) + line.utf8
      // An equal file may be a mount point in the container, which a replacement would unmount.
      if (try? parent.contents(of: name)) != bytes { try parent.replace(name, with: bytes, mode: file.mode) }
    }
    for entry in try settings() where !files.contains(where: { $0.names == entry.names }) {
      guard let name = entry.names.last, name != PostgresData.standbySettings, entry.size > 0 else { continue }
      try PostgresData(directory: try data.directory.directory(at: entry.names.dropLast())).remove(name)
    }
  }

  /// The directory of the database and the number of each unlogged table or index, which has an `_init` file.
  private func unloggedTables() throws -> [[String]] {
    let base = try data.directory.directory(at: ["base"])
    return try base.names().map(\.text).flatMap { database in
      ((try? base.directory(at: [database]).names()) ?? []).map(\.text).filter { $0.hasSuffix("_init") }
        .map { [database, String($0.prefix(while: \.isNumber))] }
    }
  }

  private func files(below top: [String], mostDepth: Int = 16, except isSkipped: ([String]) -> Bool) throws -> [Entry] {
    let directory = try data.directory.directory(at: top)
    var entries: [Entry] = []
    for name in try directory.names().sorted(by: { $0.lexicographicallyPrecedes($1) }) {
      let names = top + [name.text]
      guard !isSkipped(names), let stamp = try FileStamp(name, in: directory) else { continue }
      if stamp.type == S_IFREG {
        entries.append(Entry(names: names, size: stamp.version.size, changed: stamp.version.changed))
      } else if stamp.type == S_IFDIR, top.count < mostDepth {
        entries += try files(below: names, mostDepth: mostDepth, except: isSkipped)
      }
      if entries.count > Self.mostFiles { throw Errno.tooManyOpenFiles }
    }
    return entries
  }
}
