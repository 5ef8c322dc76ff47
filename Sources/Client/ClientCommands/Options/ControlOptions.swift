import ArgumentParser
import ClientKit
import CommandKit
import Deploying
import WarrenAPI
import WarrenProto

/// The options and steps that `service stop`, `start` and `restart` share.
struct ControlOptions: ParsableArguments {
  @Argument(help: "Names or ids of the services.", completion: .serviceNames) var names: [String]
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  /// Stops, starts or restarts the services. `result` is the word to print on success, such as `stopped`.
  func run(_ action: Warren_V1_ControlServicesRequest.Action, grace: Duration? = nil, result: String) async throws {
    try await options.withClient { client in
      let call = ServiceControlCall(client: client, options: options.settings, waits: !waiting.detach)
      let ids = Set(try await call.run(action, on: names, grace: grace).map(\.id))
      let services = try await client.allServices(options.callOptions).filter { ids.contains($0.id) }
      guard format.isText else { return try format.print(services, rows: services.map(ServiceRow.init)) }
      for name in services.map(\.spec.name).sorted() {
        Terminal.line(waiting.detach ? "\(name) is being \(result)" : "✓ Service \(result): \(name)")
      }
    }
  }
}
