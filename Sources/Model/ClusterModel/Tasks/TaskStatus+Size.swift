extension TaskStatus {
  /// The total size of the status's strings, like `TaskSpec.approximateBytes`.
  package var approximateBytes: Int {
    var size =
      unknown.bytes.count + message.utf8.count + containerID.utf8.count + address.utf8.count
      + (imageCheck?.approximateBytes ?? 0)
    if let lastExit {
      size +=
        lastExit.unknown.bytes.count + lastExit.reason.utf8.count
        + lastExit.lastLines.reduce(0) { $0 + $1.utf8.count + 3 }
    }
    if let health {
      size +=
        health.unknown.bytes.count + health.output.utf8.count + health.lastLines.reduce(0) { $0 + $1.utf8.count + 3 }
    }
    if let nextImage { size += nextImage.failure.utf8.count + nextImage.request.reference.utf8.count + 128 }
    size += postStartFailure.utf8.count
    return (anonymousVolumes + exposedPorts + warnings).reduce(size) { $0 + $1.utf8.count + 3 }
  }
}

extension HealthCheck {
  var approximateBytes: Int {
    let text =
      switch probe {
      case .exec(let command): command.reduce(0) { $0 + $1.utf8.count + 4 }
      case .http(_, let path): path.utf8.count
      case .tcp: 0
      case .grpc(_, let service): service.utf8.count
      }
    return unknown.bytes.count + text + 48
  }
}
