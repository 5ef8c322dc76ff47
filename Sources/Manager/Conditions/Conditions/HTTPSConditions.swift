import ClusterModel
import ClusterStore
import Ingress

/// Reports ingress certificates that cannot be issued or are expiring. The condition is critical if a published name
/// has no valid certificate.
enum HTTPSConditions {
  static func find(_ inputs: ConditionInputs) -> [Condition] {
    guard inputs.view.needsCertificates else { return [] }
    let now = inputs.now
    let planner = OrderPlanner(inputs.view, now: now)
    func condition(_ problem: CertificateProblem?, name: String, hosts: [IngressHost]) -> Condition? {
      guard let problem, let kind = problem.kind else { return nil }
      let isDown = hosts.contains { (planner.coverage.served(for: $0.name)?.issued?.notAfter ?? now) <= now }
      let failure = inputs.view.certificates.named(name)?.failure
      var condition = Condition(
        kind, isDown ? .critical : .warning, ConditionSubject("certificate", name),
        incident: "certificate", since: failure?.since ?? now,
        summary: problem.summary, nextStep: problem.nextStep)
      condition.detail = failure?.detail ?? ""
      condition.services = Set(hosts.map(\.service)).sorted()
      return condition
    }
    let stored = inputs.view.certificates.map { CertificateReport($0, planner) }.compactMap {
      condition($0.problem, name: $0.certificate.name, hosts: $0.hosts)
    }
    return stored
      + Dictionary(grouping: planner.uncovered, by: \.name).compactMap {
        condition(planner.problem(ofUncovered: $0.key), name: $0.key, hosts: $0.value)
      }
  }
}
