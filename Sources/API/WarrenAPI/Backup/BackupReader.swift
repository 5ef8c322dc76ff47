package import ClusterModel
import Crypto
import SwiftProtobuf
import WarrenProto

/// Reads a backup file in pieces as they arrive, and checks that it is a complete and unaltered backup.
package struct BackupReader: Sendable {
  /// The size limit of the backup's header. Warren's headers are smaller than 1 KiB.
  private static let largestHeader = 64 << 10
  /// The size limit of the cluster state in a backup. Managers, and a restore, must hold the whole state in memory.
  private static let largestState: UInt64 = 4 << 30

  /// The backup's name in error messages.
  private let name: String
  private let keepsState: Bool
  private var head: [UInt8] = []
  private var header: Warren_V1_BackupHeader?
  private var state: [UInt8] = []
  private var stateLeft: UInt64 = 0
  private var given: [UInt8] = []
  private var digest = SHA256()
  private var count = 0

  /// - Parameter keepsState: if false, the reader verifies the cluster state but does not keep it in memory.
  package init(_ name: String, keepsState: Bool) {
    self.name = name
    self.keepsState = keepsState
  }

  /// - Throws: `invalidArgument` if the file is not a backup, `failedPrecondition` if a later version wrote it, and
  ///   `dataLoss` if it is damaged.
  package mutating func add(_ piece: [UInt8]) throws(WarrenError) {
    count += piece.count
    var rest = piece[...]
    if header == nil {
      head += rest
      guard let begun = try parseHead() else { return }
      rest = begun
    }
    let part = rest.prefix(Int(clamping: stateLeft))
    if !part.isEmpty {
      digest.update(data: part)
      if keepsState { state += part }
      stateLeft -= UInt64(part.count)
    }
    given += rest.dropFirst(part.count)
    guard given.count <= Backup.digestSize else { throw damaged("it has trailing data") }
  }

  /// - Throws: `dataLoss` if the file is truncated or altered; `invalidArgument` if it is not a backup.
  package consuming func finish() throws(WarrenError) -> Backup {
    guard let header else {
      guard Backup.magic.starts(with: head.prefix(Backup.magic.count)), !head.isEmpty else { throw foreign }
      throw short
    }
    guard stateLeft == 0, given.count == Backup.digestSize else { throw short }
    guard Array(digest.finalize()) == given else { throw damaged("its checksum does not match its content") }
    return Backup(header: header, state: state)
  }

  /// Parses the header, and returns the bytes after it; nil while the header is incomplete.
  private mutating func parseHead() throws(WarrenError) -> ArraySlice<UInt8>? {
    let magic = Backup.magic
    guard head.count >= magic.count else { return nil }
    guard head.starts(with: magic) else {
      // The signature at the start of the file ends in a version. If only that differs, a later Warren wrote the file.
      guard head.starts(with: magic.dropLast(2)) else { throw foreign }
      throw WarrenError(
        .failedPrecondition,
        "\(name) was made by a later version of warren; restore it with that version or a later one")
    }
    guard head.count >= magic.count + 4 else { return nil }
    let length = head[magic.count..<magic.count + 4].reduce(0) { $0 << 8 | Int($1) }
    guard length <= Self.largestHeader else { throw damaged("its header is too long") }
    let end = magic.count + 4 + length
    guard head.count >= end else { return nil }
    guard let parsed = try? Warren_V1_BackupHeader(serializedBytes: Array(head[magic.count + 4..<end])),
      parsed.size <= Self.largestState
    else {
      throw damaged("its header cannot be read")
    }
    digest.update(data: head[..<end])
    header = parsed
    stateLeft = parsed.size
    defer { head = [] }
    return head[end...]
  }

  private var foreign: WarrenError {
    WarrenError(
      .invalidArgument, "\(name) is not a Warren cluster backup; name a file that 'warren cluster backup' wrote")
  }
  private var short: WarrenError { damaged("it is cut short after \(count) bytes") }
  private func damaged(_ what: String) -> WarrenError {
    WarrenError(.dataLoss, "\(name) is a damaged backup; \(what); use another one")
  }
}
