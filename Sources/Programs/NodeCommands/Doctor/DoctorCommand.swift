import ArgumentParser
import CommandKit
import Manifests
import NodeDaemon

/// `warren doctor`: whether this machine can run containers, and what to do when it cannot.
struct DoctorCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "doctor",
    abstract: "Check that this machine has what Warren needs, and say how to fix what is missing.",
    discussion: example(
      "warren doctor", "warren doctor -o json", note: "Changes nothing. Exits with 1 when a check fails."))

  @Option(
    help: ArgumentHelp("The node's data directory, whose disk and stored options are checked.", valueName: "path"),
    completion: .directory, transform: PathText.parse)
  var dataDir = "/var/lib/warren"
  @Option(
    help: ArgumentHelp("containerd's socket (default: /run/containerd/containerd.sock).", valueName: "path"),
    completion: .file(),
    transform: PathText.parse)
  var containerdAddress: String?
  @Option(
    help: ArgumentHelp(
      "Addresses for containers outside the cluster network (default: 10.87.0.0/16).", valueName: "cidr"))
  var cniSubnet: String?
  @Option(help: ArgumentHelp("Name of this node's bridge (default: warren0).", valueName: "name")) var bridge: String?
  @Option(help: ArgumentHelp("DNS server for containers (default: this machine's).", valueName: "ip")) var dns:
    [String] = []
  @Option(
    help: ArgumentHelp(
      "Where metrics and health will be served, or off (default: 127.0.0.1:9090).", valueName: "host:port"))
  var metricsAddr: String?
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let checks = try await Doctor.checks(dataDir: dataDir, settings: settings)
    Terminal.write(
      try DoctorReport.render(
        checks, format: format.output, quiet: format.quiet, bold: Terminal.Stream.output.takesStyles))
    if checks.contains(where: { $0.outcome == .failure }) { throw ExitCode(ExitCodes.failed) }
  }

  private var settings: DaemonSettings {
    var settings = DaemonSettings.empty
    settings.containerdAddress = containerdAddress
    (settings.subnet, settings.bridge) = (cniSubnet, bridge)
    (settings.nameServers, settings.metricsAddress) = (dns.isEmpty ? nil : dns, metricsAddr)
    return settings
  }
}
