import ClusterModel
import ClusterStore
import WarrenAPI
import WarrenProto

@testable import Stacks

extension StackFixture {
  static func published(_ name: String, _ https: String..., change: (inout ServiceSpec) -> Void = { _ in }) throws
    -> ServiceSpec
  {
    var spec = service(name, image: "app:1", change)
    spec.https = try https.map { try HTTPSName($0) }
    return spec
  }

  static func labelled(_ name: String, rule: String, router: String? = nil) -> ServiceSpec {
    service(name) { $0.labels = ["traefik.enable": "true", "traefik.http.routers.\(router ?? name).rule": rule] }
  }

  @discardableResult
  mutating func enableIngress(_ change: (inout Warren_V1_EnableIngressRequest) -> Void = { _ in }) throws -> [Finding] {
    var request = Warren_V1_EnableIngressRequest()
    if view.cluster?.ingress == nil {
      request.email = "a@example.com"
      request.acmeServer = "https://ca.test/dir"
    }
    change(&request)
    let context = Deploy.Context(sealer: sealer, now: cluster.now)
    let findings = try cluster.update { try IngressChange(request, newID: .random()).apply(to: &$0, context) }
    try settle()
    return findings
  }

  /// Deploys the services. Unlike `deploy`, this keeps their labels.
  @discardableResult
  mutating func publish(_ specs: ServiceSpec..., stack: String = "shop") throws -> [Finding] {
    var request = self.request(File(name: stack, services: specs), prunes: true)
    for (index, spec) in specs.enumerated() { request.changes[index].spec.labels.merge(spec.labels) { $1 } }
    let outcome = try commit(request)
    try settle()
    return outcome.findings.filter { $0.kind == .notPublished }
  }
}
