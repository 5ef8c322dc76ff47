import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct NetworkPeers: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "peers", abstract: "Show how each node reaches the others.",
    discussion: example(
      "warren network peers", "warren network peers --node edge-3",
      note: "A path is direct, relayed, unreachable, or idle when the two nodes have no traffic to exchange."))

  @Option(help: ArgumentHelp("Only this node's peers.", valueName: "id"), completion: .nodeNames) var node: String?
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  private struct Row: ListDisplayable {
    static let header = ["NODE", "PEER", "PATH", "ENDPOINT", "HANDSHAKE", "RTT", "MTU"]
    static let emptyText = "No peers found"
    let peer: Warren_V1_Peer

    var identifier: String { peer.peerID }

    var cells: [String] {
      let tenths = Duration(wire: peer.roundTrip).nanoseconds / 100_000
      return [
        peer.nodeID, peer.peerID, "\(peer.path)", !peer.relayID.isEmpty ? "via \(peer.relayID)" : peer.endpoint.orDash,
        peer.hasLastHandshake ? "\(TimeText.age(of: peer.lastHandshake)) ago" : "never",
        peer.hasRoundTrip ? "\(tenths / 10).\(tenths % 10)ms" : "-",
        "\(peer.mtu)",
      ]
    }
  }

  func run() async throws {
    try await options.withClient { client in
      var noted: Set<String> = []
      try await watching.poll {
        let answer = try await client.call {
          try await $0.listPeers(.with { $0.nodeID = node ?? "" }, options: options.callOptions)
        }
        for note in answer.notes where noted.insert(note).inserted { Terminal.warn(note) }
        return try format.render(answer.peers, as: Row.init)
      }
    }
  }
}
