package import ClusterModel
import FoundationEssentials
import SwiftASN1
import X509

extension IngressSettings {
  package func validate() throws(WarrenError) {
    if email.isEmpty {
      throw .invalid("the email address is missing", "the ACME account needs one", "give it with --email ADDRESS")
    }
    // The characters are restricted because lego names a directory after the address.
    guard email.utf8.count <= 200, let match = email.wholeMatch(of: /[A-Za-z0-9_][A-Za-z0-9._%+'=-]*@([^*]+)/),
      match.1.contains("."), (try? HostName.normalized(String(match.1))) != nil
    else { throw .invalid("email \(email.quoted) is not valid", "it is not NAME@DOMAIN", "give one plain address") }
    for (what, networks) in [("trusted proxy", trustedProxies), ("private client", privateClients)] {
      for network in networks where networks.count > 200 || !Self.isNetwork(network) {
        throw .invalid(
          "\(what) \(network.quoted) is not valid", "it must be one of at most 200 addresses or networks",
          "write it as 192.0.2.7, 198.51.100.0/24 or 2001:db8::/32")
      }
    }
    let url = URL(string: acmeServer, encodingInvalidCharacters: false)
    guard acmeServer.utf8.count <= 2048, url?.scheme == "https", url?.host()?.isEmpty == false, url?.user() == nil
    else {
      throw .invalid(
        "the ACME server is not valid", "it must be an https URL without a login",
        "give its directory, such as \(Self.defaultACMEServer)")
    }
  }

  private static func isNetwork(_ text: String) -> Bool {
    let parts = text.fields(separator: "/").map(String.init)
    guard parts.count <= 2, IPAddressText.isValid(parts[0]), !text.contains("%") else { return false }
    return parts.dropFirst().allSatisfy { length in
      Int(length).map { "\($0)" == length && (0...(text.contains(":") ? 128 : 32)).contains($0) } ?? false
    }
  }

  /// Re-encodes the CA certificates, because lego rejects artifacts that editors add, such as a byte order mark.
  package static func normalizedCA(_ text: String) throws(WarrenError) -> String {
    if text.isEmpty { return "" }
    let what = "the ACME server's CA is not valid"
    let documents = try CertificateBundle.documents(in: Array(text.utf8), what: what)
    guard !documents.isEmpty, documents.allSatisfy({ (try? Certificate(pemDocument: $0)) != nil }) else {
      throw .invalid(what, "it must be PEM certificates, without a key", "give --acme-ca the server's root certificate")
    }
    return documents.map { $0.pemString + "\n" }.joined()
  }
}
