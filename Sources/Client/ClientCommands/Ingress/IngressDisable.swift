import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct IngressDisable: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "disable", abstract: "Remove the proxy and its settings.",
    discussion: example("warren ingress disable", note: "Certificates and the services' host names are kept."))

  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let request = Warren_V1_DisableIngressRequest.with { $0.requestID = newRequestID() }
    try await options.withClient { client in
      var response = try await client.call { try await $0.disableIngress(request, options: options.callOptions) }
      var text = response.hasOperation ? "Removal of the ingress has begun\n" : "✓ The ingress is off already\n"
      if response.hasOperation, !waiting.detach {
        let wait = OperationWait(client: client, timeout: options.settings.convergenceTimeout)
        let operation = try await wait.wait(for: response.operation)
        try operation.requireSuccess()
        response.operation = operation.wire
        text = "✓ Ingress disabled\n  Certificates are kept\n"
        for node in try await client.allNodes(options.callOptions) where node.state == .down {
          Terminal.note("warning: node \(node.id) is down, and may keep its proxy and the address until it is back")
        }
      }
      try format.print(response, id: IngressProxy.stack, text: text)
    }
  }
}
