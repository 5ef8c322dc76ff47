package import ClusterModel
import CommandKit
package import GRPCCore
package import WarrenAPI
package import WarrenProto

extension WarrenClient {
  /// Prints any problems with the host names that the services publish. Call it once their tasks are running.
  /// - Parameter findings: the warnings that were already printed, and must not be repeated.
  package func noteHTTPS(of services: [Warren_V1_Service], after findings: [Finding], _ options: CallOptions) async {
    let warned = findings.filter { $0.kind == .notPublished }.map(\.object.name)
    let published = services.map(\.spec).filter { !$0.https.isEmpty || !$0.http.isEmpty }
    let names = Set(published.map(\.name)).subtracting(warned)
    // Ignore a failure of this call: the deploy has already succeeded.
    guard !names.isEmpty, let hosts = try? await ingress(options).hosts else { return }
    for host in hosts where names.contains(host.service) && !host.problem.isEmpty {
      let scheme = published.contains { $0.https.contains { $0.host == host.name } } ? "https" : "http"
      Terminal.safeNote("note: \(scheme)://\(host.name): \(host.problem)")
    }
  }
}
