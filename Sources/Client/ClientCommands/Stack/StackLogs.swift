import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct StackLogs: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "logs", abstract: "Show the logs of a stack.",
    discussion: example("warren stack logs shop --tail 20", "warren stack logs -f shop web db"))

  @Argument(help: ArgumentHelp(StackLookup.nameHelp)) var name: String?
  @Argument(help: "Only these services, as the Compose file names them.") var services: [String] = []
  @OptionGroup var logs: LogOptions
  @OptionGroup var lookup: StackLookup
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let name = try name ?? lookup.name()
    let all = try await options.withClient { try await $0.services(ofStack: name, options.callOptions) }.map(
      \.spec.name)
    let chosen = try services.map { service in
      if let found = ["\(name)_\(service)", service].first(where: all.contains) { return found }
      throw WarrenError(.notFound, "stack \(name) has no service \(service); see: warren stack services \(name)")
    }
    let printer = LogPrinter(format: format.output, timestamps: logs.timestamps, prefix: true, until: logs.until)
    // Keep the error until the end, so that one unreachable node does not hide the logs of the other services.
    var failure: (any Error)?
    await withThrowingTaskGroup(of: Void.self) { group in
      for service in chosen.isEmpty ? all : chosen {
        var request = logs.request()
        request.service = service
        group.addTask { [request, options] in try await printer.print(request, options.settings) }
        if !logs.follow, case .failure(let error)? = await group.nextResult() { failure = error }
      }
      while let result = await group.nextResult() { if case .failure(let error) = result { failure = error } }
    }
    if let failure { throw failure }
  }
}
