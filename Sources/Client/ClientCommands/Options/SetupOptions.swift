import ArgumentParser
import ClusterModel
import CommandKit
import Machines
import SwiftProtobuf

/// The options that `cluster create` and `node add` share.
struct SetupOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Debian package to install, one for each architecture (default: this program).", valueName: "file"),
    completion: .file())
  var package: [String] = []
  @Option(
    help: ArgumentHelp("Network over which the nodes reach each other (default: that of SSH).", valueName: "cidr"),
    transform: { try IPv4Subnet($0) })
  var network: IPv4Subnet?
  @Flag(help: "Add ufw's rules for the other nodes.") var openFirewall = false
  @OptionGroup var confirmation: Confirmation

  func confirm(_ plan: SetupPlan, _ question: String) throws {
    let rows = plan.nodes.map(SetupPlan.Row.init)
    Terminal.write(try Output.render([Google_Protobuf_Empty](), rows: rows, format: .table, quiet: false, bold: false))
    if openFirewall { Terminal.line("ufw will admit the other nodes to Warren's ports.") }
    try confirmation.require(question)
  }
}
