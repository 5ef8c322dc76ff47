import ChildProcess
package import ClusterModel
import Foundation

/// Asks an ACME server when it wants a certificate renewed: https://www.rfc-editor.org/rfc/rfc9773
/// Warren makes this request itself, because lego asks only during a renewal, and Debian's lego never asks. The request
/// needs no account.
package struct RenewalQuery: Sendable {
  private struct Answer: Decodable {
    struct Window: Decodable {
      var start: String
      var end: String
    }

    var suggestedWindow: Window
  }

  private let authorityKeyID: [UInt8]
  private let serial: [UInt8]

  package init(authorityKeyID: [UInt8], serial: [UInt8]) {
    self.authorityKeyID = authorityKeyID
    // As in DER, prepend a zero byte if the top bit is set, so that the serial number is not read as negative.
    self.serial = (serial.first ?? 0 >= 0x80 ? [0] : []) + serial
  }

  /// The certificate's identifier in the request (RFC 9773, section 4.1).
  var identifier: String {
    [authorityKeyID, serial].map {
      Data($0).base64EncodedString().replacing("+", with: "-").replacing("/", with: "_").replacing("=", with: "")
    }.joined(separator: ".")
  }

  /// Picks a time in the suggested window. The time is derived from the serial, so it is pseudo-random but the same for
  /// every query.
  func time(in answer: Data) -> Timestamp? {
    func seconds(_ text: String) -> Double? {
      (try? Date(text.replacing(/\.[0-9]+/, with: ""), strategy: .iso8601))?.timeIntervalSince1970
    }
    guard let window = try? JSONDecoder().decode(Answer.self, from: answer).suggestedWindow,
      let start = seconds(window.start), let end = seconds(window.end), (0..<4e9).contains(start),
      (start..<4e9).contains(end)
    else { return nil }
    return Timestamp(seconds: Int64(start + (end - start) * Double(serial.last ?? 0) / 256))
  }
}

extension Lego {
  package func renewalTime(_ query: RenewalQuery, at settings: IngressSettings) async -> Timestamp? {
    struct Directory: Decodable { var renewalInfo: String }
    let files = PrivateDirectory(for: "lego")
    defer { files.remove() }
    func get(_ url: String) async throws -> Data {
      let trust = settings.acmeCA.isEmpty ? [] : ["--cacert", "\(files.path)/ca.pem"]
      let curl = ChildCommand(
        "curl", ["--disable", "--silent", "--fail", "--globoff", "--proto", "=https"] + trust + ["--url", url])
      return Data(try await curl.text(timeout: .seconds(20), limit: 64 << 10).output.utf8)
    }
    do {
      try files.write(Array(settings.acmeCA.utf8), as: "ca.pem")
      let base = try JSONDecoder().decode(Directory.self, from: await get(settings.acmeServer)).renewalInfo
      return query.time(in: try await get("\(base.hasSuffix("/") ? base : base + "/")\(query.identifier)"))
    } catch { return nil }
  }
}
