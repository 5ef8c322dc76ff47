import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Manifests
import Synchronization
import WarrenAPI
import WarrenProto

struct VolumeExport: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "export", abstract: "Write a volume's data to a tar archive on this machine.",
    discussion: example(
      "warren volume export pgdata pgdata.tar --stop", "warren volume export uploads - | zstd >uploads.tar.zst",
      note: "Writers are frozen for up to 5s, so that the archive is of one moment; if that fails, so does the export. "
        + "With --stop the users start again when it ends, also if it is cut off or not read for a minute."))

  @Argument(help: "Name or id.", completion: .volumeNames) var name: String
  @Argument(help: "The file, which must not be there yet, or - for standard output.", completion: .file()) var file:
    String
  @Flag(help: "Stop its users meanwhile, which needs no room for a copy on the node.") var stop = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    if file == "-", Terminal.Stream.output.isTerminal {
      throw WarrenError(.invalidArgument, "an archive is not for a terminal; name a file, or pipe it into a program")
    }
    let target = file == "-" ? nil : try NewFile(PathText.parse(file))
    defer { target?.discard() }
    let volume = try await options.withClient { client in
      let volume = try await client.volume(name, options.callOptions)
      let consistency = try await receive(volume, client) { chunk in
        if let target { try target.write(chunk) } else { try Terminal.show(bytes: chunk) }
      }
      if !stop, !volume.services.isEmpty, case .live(let reason) = consistency {
        throw ExportConsistency.refusal(because: reason)
      }
      return volume
    }
    guard let target else { return }
    try target.finish()
    try format.print(
      volume, id: file,
      text: "✓ Volume exported: \(volume.name)\n  File: \(file)\n  Size: \(ByteCount.text(Int64(target.size)))\n")
  }

  private final class Counter: Sendable {
    let bytes = Atomic<Int64>(0)
  }

  private func receive(
    _ volume: Warren_V1_Volume, _ client: WarrenClient, _ take: @escaping @Sendable ([UInt8]) throws -> Void
  ) async throws -> ExportConsistency {
    let bar = TransferBar(volume.name)
    defer { bar.finish() }
    let request = Warren_V1_ExportVolumeRequest.with {
      $0.id = volume.id
      $0.stop = stop
      $0.leaseID = OperationID.random().rawValue
    }
    let taken = Counter()
    let renewal = stop ? Task { try await renewLease(request.leaseID, whileGrowing: taken) } : nil
    defer { renewal?.cancel() }
    do {
      return try await client.stream { stub in
        try await stub.exportVolume(request, options: options.streamOptions) { response in
          var total: Int64 = 0
          var consistency = ExportConsistency.live(reason: "the node did not report how it read the data")
          for try await message in response.messages {
            if message.hasConsistency { consistency = ExportConsistency(wire: message.consistency) }
            total = max(total, message.totalBytes)
            // Write in small pieces, so that the byte count advances even if the output is consumed slowly.
            // `renewLease` keeps the export alive only while that count advances.
            for start in stride(from: 0, to: message.chunk.count, by: 64 << 10) {
              let piece = Array(message.chunk.dropFirst(start).prefix(64 << 10))
              try take(piece)
              taken.bytes.add(Int64(piece.count), ordering: .relaxed)
            }
            bar.show("exporting", taken.bytes.load(ordering: .relaxed), of: total)
          }
          return consistency
        }
      }
    } catch let error as WarrenError where error.code == .unavailable && taken.bytes.load(ordering: .relaxed) > 0 {
      throw WarrenError(
        .unavailable,
        "the export of volume \(volume.name) lost its manager or its node; the archive is incomplete; export it again")
    }
  }

  /// Renews the export's lease while data flows. Run it in a separate task, since writing the output can block.
  private func renewLease(_ id: String, whileGrowing taken: Counter) async throws {
    var renewedAt: Int64 = 0
    while true {
      try await Task.sleep(for: .seconds(5))
      let bytes = taken.bytes.load(ordering: .relaxed)
      if bytes == renewedAt { continue }
      renewedAt = bytes
      // Ignore a failed renewal. If the lease expires as a result, the export itself fails with an error.
      _ = try? await options.call { try await $0.renewExport(.with { $0.leaseID = id }, options: $1) }
    }
  }
}
