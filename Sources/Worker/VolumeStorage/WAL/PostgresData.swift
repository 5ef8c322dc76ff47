import FileCopy
import Glibc
import SystemPackage

/// A PostgreSQL data directory. A container writes all that is read here, so no link is followed. All calls block.
/// https://www.postgresql.org/docs/current/storage-file-layout.html
package struct PostgresData: Sendable {
  /// `DBState` in `pg_control.h`.
  private enum State: UInt32 {
    case shutDown = 1
    case inProduction = 6
  }

  private static let mostSettingsBytes = 4 << 20

  let directory: Inode

  init(directory: Inode) { self.directory = directory }

  init(_ names: [String], in volume: OriginalData) throws { directory = try volume.open().directory(at: names) }

  package init(_ place: PostgresServer.Directory, in volume: OriginalData) throws {
    try self.init(place.names, in: volume)
  }

  /// Nil unless the volume has a directory of that version at that place, and nothing else.
  package init?(filling volume: OriginalData, at place: PostgresServer.Directory) throws {
    do { try self.init(place, in: volume) } catch Errno.notDirectory { return nil }
    guard try version() == place.version, try Self.fills(volume, at: place.names) else { return nil }
  }

  /// Whether a primary has written its last checkpoint.
  package var isShutDown: Bool { state == .shutDown }

  /// Whether a standby server has ended its recovery.
  package var isPromoted: Bool { (try? directory.entry(named: "standby.signal")) == nil && state == .inProduction }

  private var state: State? {
    // The field follows the system's identifier and two version numbers.
    guard let bytes = try? directory.directory(at: ["global"]).entry(named: "pg_control")?.bytes(16..<20),
      bytes.count == 4
    else { return nil }
    return State(rawValue: bytes.withUnsafeBytes { $0.loadUnaligned(as: UInt32.self) })
  }

  func version() throws -> Int {
    try directory.entry(named: "PG_VERSION").flatMap { Int(try $0.text(atMost: 16).prefix(while: \.isNumber)) } ?? 0
  }

  /// Asks for a promotion, as pg_ctl does. The server looks for the request when it gets SIGUSR1.
  package func requestPromotion() throws { if try contents(of: "promote") == nil { try replace("promote", with: []) } }

  /// The megabytes of log that each of `shares` servers may keep on this disk for a standby that is away.
  package func keptMegabytes(sharedBy shares: Int) throws -> Int {
    let share = try CopyRoom(on: directory.descriptor).bytes / 4 / max(shares, 1)
    return min(share >> 20, PostgresSettings.mostKeptMegabytes)
  }

  /// Nil if there is no such regular file.
  func contents(of name: String) throws -> [UInt8]? {
    guard let file = try directory.entry(named: name), try FileStamp(file).type == S_IFREG else { return nil }
    guard try FileStamp(file).version.size <= Self.mostSettingsBytes else { throw Errno.fileTooLarge }
    return try file.bytes(0..<Self.mostSettingsBytes)
  }

  /// Replaces a file durably, with one that belongs to the directory's owner.
  func replace(_ name: String, with bytes: [UInt8], mode: UInt32? = nil) throws {
    let mode = try mode ?? FileStamp(RawPath(name.utf8), in: directory).flatMap { $0.type == S_IFREG ? $0.mode : nil }
    try directory.replace(name, with: bytes, mode: mode ?? 0o600)
  }

  func remove(_ name: String) throws {
    if unlinkat(directory.descriptor, name, 0) != 0, errno != ENOENT { throw Errno(rawValue: errno) }
  }

  /// Whether the volume holds nothing but the directory at `names`. Hidden files, such as psql's history, links and
  /// empty directories do not count.
  static func fills(_ volume: OriginalData, at names: [String]) throws -> Bool {
    var directory = try volume.open()
    for next in names {
      for name in try directory.names() where name.text != next {
        guard let entry = try directory.entry(name) else { continue }
        let isData =
          switch try FileStamp(entry).type {
          case S_IFLNK: false
          case S_IFDIR: try !entry.names().isEmpty
          default: !name.text.hasPrefix(".")
          }
        if isData { return false }
      }
      directory = try directory.directory(at: [next])
    }
    return true
  }
}
