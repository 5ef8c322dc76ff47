import ClusterModel

extension ServiceField {
  static let health: [ServiceField] =
    check(
      "readiness", \.task.readiness,
      "Until it succeeds a task gets no traffic and does not count as up: http://:8080/ready, tcp://:5432, "
        + "grpc://:9000, exec:PROGRAM …, shell:LINE; or none.",
      startPeriod: "How long an update waits for the first success, if that is more than its monitor time.")
    + check(
      "liveness", \.task.liveness,
      "When it fails the container is restarted by the restart policy. As for --readiness.",
      startPeriod: "Time after the start in which failures do not count (default: 0s).")
    + [
      flag("image-healthcheck", "Use the image's HEALTHCHECK if the service has no check of its own (default: yes).") {
        $0.task.ignoresImageHealth = !$1
      }
    ]

  private static func check(
    _ role: String, _ path: Path<HealthCheck?>, _ help: String, startPeriod: String
  ) -> [ServiceField] {
    func setting<Value: Sendable>(
      _ key: String, _ valueName: String, _ help: String, _ setting: any WritableKeyPath<HealthCheck, Value> & Sendable,
      _ parse: @escaping @Sendable (String) throws -> Value
    ) -> ServiceField {
      let name = "\(role)-\(key)"
      return value(name, valueName, help, parse: parse) { spec, value in
        guard spec[keyPath: path] != nil else {
          throw FieldError { "there is no \(role) check that '\($0(name))' could be for; give one with \($0(role))" }
        }
        spec[keyPath: path]?[keyPath: setting] = value
      }.with { $0.key = "\(role).\(key)" }
    }
    let probe = value(role, "check", help, parse: HealthCheckText.parse) { spec, probe in
      guard let probe else { return spec[keyPath: path] = nil }
      var check = spec[keyPath: path] ?? HealthCheck(probe)
      check.probe = probe
      spec[keyPath: path] = check
    }
    return [
      probe.with { $0.key = "\(role).check" },
      setting("interval", "duration", "Time between two checks (default: 10s).", \.interval, DurationText.parse),
      setting(
        "timeout", "duration", "A check that takes longer has failed (default: 3s).", \.timeout, DurationText.parse),
      setting("retries", "n", "How many checks in a row must fail (default: 3).", \.retries, NumberText.count),
      setting("start-period", "duration", startPeriod, \.startPeriod, DurationText.parse),
      setting(
        "start-interval", "duration", "Time between two checks before the first success (default: 1s).",
        \.startInterval,
        DurationText.parse),
    ]
  }
}
