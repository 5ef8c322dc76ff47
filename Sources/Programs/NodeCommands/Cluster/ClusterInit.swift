import ArgumentParser
import CommandKit

struct ClusterInit: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "init", abstract: "Create a cluster with this machine as its first node.",
    discussion: example(
      "warren cluster init --detach", "warren cluster init --node-id edge-1 --label zone=a --data-dir /srv/warren",
      note:
        "Without --detach it runs in the foreground, until SIGTERM or Ctrl-C; containers keep running. An existing node is resumed."
    ))

  @OptionGroup var options: DaemonOptions

  func run() async throws { try await options.run(.initCluster) }
}
