import ClusterModel
import CommandKit
import GRPCCore
import WarrenAPI
import WarrenProto

extension WarrenClient {
  /// Says what keeps the host names of services from working, now that their tasks run and their ports are known.
  /// - Parameter findings: those that were shown already.
  func noteHTTPS(of services: [Warren_V1_Service], after findings: [Finding], _ options: CallOptions) async {
    let warned = findings.filter { $0.kind == .notPublished }.map(\.object.name)
    let names = Set(services.filter { !$0.spec.https.isEmpty }.map(\.spec.name)).subtracting(warned)
    // The deploy has succeeded, also if this call fails.
    guard !names.isEmpty, let hosts = try? await ingress(options).hosts else { return }
    for host in hosts where names.contains(host.service) && !host.problem.isEmpty {
      Terminal.safeNote("note: https://\(host.name): \(host.problem)")
    }
  }
}
