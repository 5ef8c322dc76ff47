import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct StackOutdated: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "outdated", abstract: "Ask the registries which services have a new image or a newer tag.",
    discussion: example(
      "warren stack outdated", "warren stack outdated shop --exit-code -o json",
      note: "It pulls nothing. 'warren stack update' takes new images; a newer tag goes into the Compose file."))

  @Argument(help: "Name of the stack (default: all).") var name: String?
  @Flag(help: "Exit with 1 for a new image or a newer tag of the same major version, else with 5 if one is unknown.")
  var exitCode = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  private struct Row: ListDisplayable {
    static let header = ["SERVICE", "IMAGE", "STATUS", "NEWER TAG", "NEW MAJOR"]
    static let emptyText = "No services found"
    let check: ImageCheck

    var identifier: String { check.service }
    var cells: [String] { [check.service, check.image, status, check.newerTag.orDash, check.newerMajorTag.orDash] }

    private var status: String {
      switch check.state {
      case .current: check.hasComparedTags ? "up to date" : "tag unchanged"
      case .outdated: check.triedDigests.contains(check.tagDigest) ? "new image, tried before" : "new image"
      case .newerTag: "newer tag"
      case .unknown: "unknown"
      case .untracked: check.note
      }
    }
  }

  func validate() throws {
    if name?.isEmpty == true { throw ValidationError("the stack's name is empty; leave it out for all") }
  }

  func run() async throws {
    let request = Warren_V1_CheckImagesRequest.with { $0.stack = name ?? "" }
    let answer = try await options.withClient { client in
      try await client.call { try await $0.checkImages(request, options: options.settings.streamOptions) }
    }
    let checks = answer.checks.map(ImageCheck.init(wire:))
    let outdated = checks.filter { [.outdated, .newerTag].contains($0.state) }
    // With -q there is no status column, so list only the outdated services.
    try format.print(answer.checks, rows: (format.quiet ? outdated : checks).map(Row.init))
    for check in checks.distinct(by: \.image) {
      let problem = check.problem.isEmpty ? check.tagProblem : check.problem
      if !problem.isEmpty { Terminal.warnings(["\(check.image): \(problem)"]) }
    }
    if let proxy = outdated.first(where: { $0.service == IngressProxy.service }) {
      Terminal.notes(["update the proxy with: \(IngressProxy.updateCommand(after: proxy))"])
    }
    let unconfirmed = checks.filter(\.mayFollow).map(\.image).distinct(by: \.self)
    if !unconfirmed.isEmpty {
      Terminal.notes([
        "Warren cannot tell whether these images came from their registries. To get their updates, leave out any "
          + "that you built yourself, and run: warren image follow \(unconfirmed.joined(separator: " "))"
      ])
    }
    guard exitCode else { return }
    if !outdated.isEmpty { throw ExitCode.failure }
    if checks.contains(where: { $0.state == .unknown }) {
      throw WarrenError(.unavailable, "not every image could be checked; try again later")
    }
  }
}
