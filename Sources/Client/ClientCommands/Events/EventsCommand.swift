import ArgumentParser
import ClientKit
import CommandKit
import GRPCCore
import Manifests
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct EventsCommand: AsyncParsableCommand {
  enum Kind: String, Choice {
    case node, service, task, secret, config, registry, network, volume, stack, operation, image

    var wire: Warren_V1_ObjectKind {
      switch self {
      case .node: .node
      case .service: .service
      case .task: .task
      case .secret: .secret
      case .config: .config
      case .registry: .registry
      case .network: .network
      case .volume: .volume
      case .stack: .stack
      case .operation: .operation
      case .image: .image
      }
    }
  }

  static let configuration = CommandConfiguration(
    commandName: "events", abstract: "Show the cluster's events.",
    discussion: example(
      "warren events --since 12h", "warren events -f --kind task -o json",
      note: "Each manager records the last events. Without --since, the past is derived from what still exists."))

  @Flag(name: .shortAndLong, help: "Follow new events.") var follow = false
  @Option(help: "Recorded events since a time or for an age, for example 12h.", transform: TimeText.parseAllowingLocal)
  var since: Google_Protobuf_Timestamp?
  @Option(help: "Only events of this kind of object.") var kind: [Kind] = []
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    var request = Warren_V1_StreamEventsRequest()
    request.follow = follow
    if let since { request.since = since }
    request.kinds = kind.map(\.wire)
    if follow { Terminal.endWithReader() }
    let call = follow ? options.streamOptions : options.callOptions
    try await options.withClient { client in
      if since != nil { try await client.require(.verification, options.callOptions) }
      try await client.stream { [request] stub in
        try await stub.streamEvents(request, options: call) { response in
          for try await event in response.messages {
            let text = format.quiet ? event.id + "\n" : Self.text(event)
            try Terminal.show(Output.renderItem(event, text: text, format: format.output))
          }
        }
      }
    }
  }

  /// `2026-03-01T09:00:00Z task web.1 running on edge-1 (3kq9…): message`.
  static func text(_ event: Warren_V1_Event) -> String {
    let place = event.nodeID.isEmpty ? "" : " on \(event.nodeID)"
    let caller = event.caller.isEmpty ? "" : " by \(event.caller)"
    let name = event.name.isEmpty ? event.id : "\(event.name) (\(event.id))"
    let message = event.message.isEmpty ? "" : ": \(event.message)"
    let line = "\(event.at.rfc3339) \(event.kind) \(name) \(event.action)\(place)\(caller)\(message)"
    return TextTable.singleLine(line) + "\n"
  }
}
