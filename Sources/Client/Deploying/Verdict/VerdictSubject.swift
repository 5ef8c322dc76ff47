import ClusterModel
import WarrenProto

/// The change that a `VerdictWait` waits for. It determines the error text for a timeout or an interruption.
enum VerdictSubject {
  case deploy
  case replicas(Warren_V1_Service)
  case rollout(Warren_V1_Service)

  /// The service that is waited for; nil for a deploy, which may have many.
  var service: Warren_V1_Service? {
    switch self {
    case .deploy: nil
    case .replicas(let service), .rollout(let service): service
    }
  }

  var interruption: WarrenError {
    let name = service?.spec.name ?? ""
    let message =
      switch self {
      case .deploy: "stopped waiting; all services stay as declared and keep converging; see 'warren service list'"
      case .replicas:
        "stopped waiting for \(name); the service stays as declared and keeps converging; "
          + "see 'warren service ps \(name)'"
      case .rollout: "stopped waiting for \(name); rollout continues; see 'warren service history \(name)'"
      }
    return WarrenError(.cancelled, message)
  }

  /// - Parameter verdict: the latest verdict, or an empty one if none has arrived.
  func timeout(after limit: Duration, _ verdict: Warren_V1_CheckDeployResponse) -> WarrenError {
    let name = service?.spec.name ?? ""
    let time = DurationText.format(limit)
    let count = verdict.progress.first.map { " (\($0.countText))" } ?? ""
    let reasons = verdict.waiting.prefix(3).map(\.text)
    let why = reasons.isEmpty ? "the managers sent no result" : reasons.joined(separator: ", ")
    let message =
      switch self {
      case .deploy: "the deploy did not finish within \(time); \(why); it continues; see 'warren service list'"
      case .replicas:
        "\(name) did not converge in \(time)\(count); \(why); it continues; see 'warren service ps \(name)'"
      case .rollout:
        "\(name) did not converge within \(time); \(why); rollout continues; see 'warren service ps \(name)'"
      }
    return WarrenError(.deadlineExceeded, message)
  }
}
