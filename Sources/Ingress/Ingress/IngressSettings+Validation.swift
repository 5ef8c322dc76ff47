package import ClusterModel
import FoundationEssentials
import SwiftASN1
import X509

extension IngressSettings {
  package func validate() throws(WarrenError) {
    if email.isEmpty {
      throw .invalid("the email address is missing", "the ACME account needs one", "give it with --email ADDRESS")
    }
    // lego names a directory after it.
    guard email.utf8.count <= 200, let match = email.wholeMatch(of: /[A-Za-z0-9_][A-Za-z0-9._%+'=-]*@([^*]+)/),
      (try? HostName.normalized(String(match.1))) != nil
    else { throw .invalid("email \(email.quoted) is not valid", "it is not NAME@DOMAIN", "give one plain address") }
    let url = URL(string: acmeServer, encodingInvalidCharacters: false)
    guard acmeServer.utf8.count <= 2048, url?.scheme == "https", url?.host()?.isEmpty == false, url?.user() == nil
    else {
      throw .invalid(
        "the ACME server is not valid", "it must be an https URL without a login",
        "give its directory, such as \(Self.defaultACMEServer)")
    }
  }

  /// Encodes the certificates anew, because lego rejects forms that editors write, such as a byte order mark.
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
