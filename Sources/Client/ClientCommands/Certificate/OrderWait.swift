import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

/// Waits until a certificate order has finished.
struct OrderWait {
  let client: WarrenClient
  let options: ClientSettings

  /// Returns the certificate's status once it is issued. Throws if the order fails, times out or is withdrawn.
  func result(of first: Warren_V1_CertificateStatus) async throws -> Warren_V1_CertificateStatus {
    let name = "certificate \(first.name)"
    let last: Warren_V1_CertificateStatus?
    do {
      last = try await withDeadline(options.timeout ?? .seconds(600)) { try await poll(from: first) }
    } catch is DeadlineExceeded {
      throw WarrenError(.deadlineExceeded, "\(name) is not issued yet; still ordering; see: warren certificate list")
    }
    guard let last, last.state != "unused", last.source != .imported else {
      throw WarrenError(.conflict, "\(name) was deleted or replaced, or is unused now; see: warren certificate list")
    }
    if last.state != "failed" { return last }
    let detail = last.detail.isEmpty ? "" : " (\(SafeText.singleLine(last.detail)))"
    throw WarrenError(.failedPrecondition, "\(last.problem)\(detail); Warren will try again; \(last.nextStep)")
  }

  private func poll(from first: Warren_V1_CertificateStatus) async throws -> Warren_V1_CertificateStatus? {
    var current: Warren_V1_CertificateStatus? = first
    var shown = ""
    while let status = current, ["pending", "ordering"].contains(status.state) {
      let line = status.problem.isEmpty || status.failures > 0 ? "\(status.name): \(status.state)" : status.problem
      if line != shown { Terminal.note(line) }
      shown = line
      try await Task.sleep(for: .milliseconds(500))
      do {
        current = try await client.allCertificates(options.callOptions).first { $0.id == first.id }
      } catch let error where ErrorKind(error) == .unavailable {
        // Keep polling: if the leader has failed, the next leader resumes the certificate order.
      }
    }
    return current
  }
}

extension Warren_V1_CertificateStatus {
  func confirmation(_ verb: String) -> String {
    let expiry = hasExpiresAt ? "  Expires: \(expiresAt.rfc3339)\n" : ""
    return "✓ Certificate \(verb): \(names.joined(separator: ", "))\n  State: \(state)\n\(expiry)"
  }
}
