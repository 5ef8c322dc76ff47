import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import WarrenAPI
import WarrenProto

struct ImagePrune: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "prune", abstract: "Remove the images that no service, job or rollback needs.",
    discussion: example(
      "warren image prune --dry-run", "warren image prune --node edge-3",
      note: "With --node it also removes a loaded image that no task there uses, if enough other nodes have it."))

  @Option(help: ArgumentHelp("Only on this node (default: all nodes).", valueName: "id"), completion: .nodeNames)
  var node: String?
  @Flag(help: "Show what would be removed.") var dryRun = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    var request = Warren_V1_PruneImagesRequest()
    request.nodeID = node ?? ""
    request.allNodes = node == nil
    request.dryRun = dryRun
    let answer = try await options.call { [request] stub, _ in
      try await stub.pruneImages(request, options: options.streamOptions)
    }
    let builds = dryRun || node != nil ? [] : await BuildahStore.pruneAll(includingNamed: true)
    for line in builds { Terminal.note("✓ Builds removed: \(line)") }
    if format.quiet, format.output == .table {
      for reference in answer.references { Terminal.line(reference) }
    } else {
      Terminal.write(try Output.render(answer, text: text(answer), format: format.output))
    }
    if !answer.notes.isEmpty {
      throw WarrenError(.unavailable, answer.notes.joined(separator: "; ") + "; run the command again later")
    }
  }

  private func text(_ answer: Warren_V1_PruneImagesResponse) -> String {
    let lines = answer.images.map { image in
      let copy = "\(image.reference) on \(image.nodeID)"
      return dryRun ? "Would remove: \(copy) (\(ByteCount.text(image.sizeBytes)))" : "✓ Image removed: \(copy)"
    }
    let summary = dryRun ? "Nothing was removed." : "Freed: \(ByteCount.text(answer.freedBytes))"
    return (lines + [summary]).map { TextTable.singleLine($0) + "\n" }.joined()
  }
}
