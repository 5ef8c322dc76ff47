import ArgumentParser
import ClientKit
import ClusterModel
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
      "warren events --notable --since 12h", "warren events --service shop_db --since 12h",
      "warren events -f --kind task -o json",
      note: "Each manager records the last events. A service's include its deploys, its data and its nodes."))

  @Flag(name: .shortAndLong, help: "Follow new events.") var follow = false
  @Option(help: "Only events since a time or for an age, for example 12h.", transform: TimeText.parseAllowingLocal)
  var since: Google_Protobuf_Timestamp?
  @Option(help: "Only events before a time or an age.", transform: TimeText.parseAllowingLocal)
  var until: Google_Protobuf_Timestamp?
  @Option(help: ArgumentHelp("Only what concerns this service.", valueName: "name"), completion: .serviceNames)
  var service: String?
  @Option(help: ArgumentHelp("Only what concerns this stack.", valueName: "name")) var stack: String?
  @Option(help: "Only events of this kind of object.") var kind: [Kind] = []
  @Flag(help: "Leave out routine events, such as a task starting.") var notable = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    if service != nil, stack != nil { throw ValidationError("give --service or --stack, not both") }
    if follow, until != nil { throw ValidationError("--follow and --until contradict each other; leave one out") }
  }

  func run() async throws {
    var request = Warren_V1_StreamEventsRequest()
    request.follow = follow
    request.since = since ?? Timestamp.epoch.wire
    request.notable = notable
    request.kinds = kind.map(\.wire)
    if follow { Terminal.endWithReader() }
    let call = follow ? options.streamOptions : options.callOptions
    try await options.withClient { client in
      let subject = service ?? stack
      let timeline =
        subject == nil ? nil : try await client.timeline(ofService: service, stack: stack, options.callOptions)
      let shown = try await client.stream { [request] stub in
        try await stub.streamEvents(request, options: call) { try await print($0.messages, within: timeline) }
      }
      if shown == 0, let subject { Terminal.safeNote("note: \(subject) has no such events; see: warren service list") }
    }
  }

  /// Prints the events that pass the `timeline` filter and `--until`. Returns the number of events printed.
  private func print(_ events: some AsyncSequence<Warren_V1_Event, any Error>, within timeline: Timeline?) async throws
    -> Int
  {
    var timeline = timeline
    var shown = 0
    let end = until.map(Timestamp.init(wire:))
    for try await event in events where timeline?.includes(event) != false {
      if let end, Timestamp(wire: event.at) > end { continue }
      shown += 1
      let text = format.quiet ? event.id + "\n" : Self.text(event)
      try Terminal.show(Output.renderItem(event, text: text, format: format.output))
    }
    return shown
  }

  /// Formats an event as one line: time, kind, name, action, node, caller, message and next step.
  static func text(_ event: Warren_V1_Event) -> String {
    let place = event.nodeID.isEmpty ? "" : " on \(event.nodeID)"
    let caller = event.caller.isEmpty ? "" : " by \(event.caller)"
    let name = event.name.isEmpty ? event.id : "\(event.name) (\(event.id))"
    let message = event.message.isEmpty ? "" : ": \(event.message)"
    let next = event.nextStep.isEmpty ? "" : "; see: \(event.nextStep)"
    let line = "\(event.at.rfc3339) \(event.kind) \(name) \(event.action)\(place)\(caller)\(message)\(next)"
    return TextTable.singleLine(line) + "\n"
  }
}
