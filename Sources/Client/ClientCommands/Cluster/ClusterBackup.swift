import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import GRPCCore
import Manifests
import SwiftProtobuf
import Synchronization
import WarrenAPI
import WarrenProto

struct ClusterBackup: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "backup", abstract: "Back up the cluster's state and keys to a file.",
    discussion: example(
      "warren cluster backup /backup/warren-$(date +%F)", "warren cluster backup - | age -r age1… >backup.age",
      note:
        "It works on any manager while the cluster runs, and with --stale without a quorum. The file holds the authority's key in "
        + "clear, so it gives full control of the cluster. Write it to - to encrypt it."))

  @Argument(help: "The file, which must not be there yet, or - for standard output.", completion: .file()) var file:
    String
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    if file == "-" {
      if Terminal.Stream.output.isTerminal {
        throw WarrenError(.invalidArgument, "a backup is not for a terminal; name a file, or pipe it into a program")
      }
      _ = try await receive { try Terminal.show(bytes: $0) }
      return
    }
    let target = try NewFile(PathText.parse(file))
    defer { target.discard() }
    let backup = try await receive { try target.write($0) }
    try target.finish()
    let header = backup.header
    // Print the backup's header without its encryption keys, which must appear only in the backup file.
    let shown = Warren_V1_BackupHeader.with {
      ($0.clusterID, $0.madeAt, $0.nodeID, $0.version) = (
        header.clusterID, header.madeAt, header.nodeID, header.version
      )
      ($0.index, $0.term, $0.size) = (header.index, header.term, header.size)
    }
    try format.print(shown, id: file, text: Self.text(backup, file, size: target.size))
  }

  private func receive(_ take: @escaping @Sendable ([UInt8]) throws -> Void) async throws -> Backup {
    try await options.settings.acceptingOldManagers.withClient {
      try await $0.backUpCluster(options.streamOptions, take)
    }
  }

  static func text(_ backup: Backup, _ file: String, size: Int) -> String {
    """
    ✓ Backup written: \(file)
      Cluster ID: \(backup.header.clusterID)
      Made by: \(backup.header.nodeID)
      Up to entry: \(backup.header.index)
      Size: \(ByteCount.text(Int64(size)))

    It has the cluster's keys in it: keep it where nobody else can read it, and not on the managers.
    To restore it, on a new machine: warren cluster restore \(file)

    """
  }
}

extension WarrenClient {
  /// Downloads a backup of the cluster, passing each chunk to `take`. The result has the header but no cluster state.
  func backUpCluster(
    _ options: CallOptions, _ take: @escaping @Sendable ([UInt8]) throws -> Void
  ) async throws -> Backup {
    let reader = Mutex(BackupReader("what came from the manager", keepsState: false))
    try await stream { stub in
      try await stub.backupCluster(.init(), options: options) { response in
        for try await message in response.messages {
          let piece = Array(message.data)
          try reader.withLock { try $0.add(piece) }
          try take(piece)
        }
      }
    }
    return try reader.withLock { try $0.finish() }
  }
}
