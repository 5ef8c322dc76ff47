import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct ClusterInfo: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "info", abstract: "Show the leader and the managers.",
    discussion: example("warren cluster info", "warren cluster info -o json"))

  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let info = try await options.settings.acceptingOldManagers.call {
      try await $0.getClusterInfo(.init(), options: $1)
    }
    try format.print(info, id: info.clusterID, text: Self.text(info))
  }

  /// Scripts written for the Go version of Warren parse this output, so its format must not change.
  static func text(_ info: Warren_V1_GetClusterInfoResponse) -> String {
    var lines = [
      "Cluster Information:", "  Leader ID: \(info.leaderID)", "  Leader Address: \(info.leaderAddress)",
      "  Servers: \(info.servers.count)", "",
      "Raft Servers:",
    ]
    for server in info.servers {
      lines += [
        "  - ID: \(server.id)", "    Address: \(server.address)",
        "    Suffrage: \(server.suffrage == .learner ? "Nonvoter" : "Voter")",
      ]
      if server.healthy, server.hasLastContact {
        lines.append(
          "    Last Contact: \(Int(Duration(wire: server.lastContact) / .milliseconds(1))) ms ago, \(server.lag) entries behind"
        )
      }
      if !server.healthy {
        let since =
          server.hasLastContact
          ? "no contact for \(DurationText.format(Duration(wire: server.lastContact)))" : "no contact yet"
        lines.append("    Status: \(since)")
      }
      if server.lag > 1000 { lines.append("    Behind: \(server.lag) entries") }
    }
    let unreachable = info.servers.filter { !$0.healthy }.map(\.id)
    if let witness = info.servers.first(where: { unreachable.contains($0.reportedLeaderID) }) {
      lines += [
        "",
        "Note: the cluster has its quorum. This manager is cut off from the leader, \(witness.reportedLeaderID), but \(witness.id) reaches it.",
        "Do not recover the cluster; ask one of those two.",
      ]
    }
    let voters = info.servers.count { $0.suffrage == .voter }
    if voters > 1, voters.isMultiple(of: 2) {
      lines += ["", "Note: \(voters) voters tolerate no more failures than \(voters - 1) do; add one, or remove one."]
    }
    return lines.map { $0 + "\n" }.joined()
  }
}
