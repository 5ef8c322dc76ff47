package import ClusterModel
import CommandKit
package import GRPCCore
package import WarrenAPI
package import WarrenProto

extension WarrenClient {
  /// Says what keeps the host names of services from working, now that their tasks run and their ports are known.
  /// - Parameter findings: those that were shown already.
  package func noteHTTPS(of services: [Warren_V1_Service], after findings: [Finding], _ options: CallOptions) async {
    let warned = findings.filter { $0.kind == .notPublished }.map(\.object.name)
    let published = services.map(\.spec).filter { !$0.https.isEmpty || !$0.http.isEmpty }
    let names = Set(published.map(\.name)).subtracting(warned)
    // The deploy has succeeded, also if this call fails.
    guard !names.isEmpty, let hosts = try? await ingress(options).hosts else { return }
    for host in hosts where names.contains(host.service) && !host.problem.isEmpty {
      let scheme = published.contains { $0.https.contains { $0.host == host.name } } ? "https" : "http"
      Terminal.safeNote("note: \(scheme)://\(host.name): \(host.problem)")
    }
  }
}
