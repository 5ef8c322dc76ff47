import ChildProcess
import ClusterModel
import Conditions
import Foundation

/// Sends an alert by SMTP, through curl.
struct MailSender {
  /// `smtp://HOST:PORT` or `smtps://HOST:PORT`.
  let server: String
  let mail: AlertURL.Mail

  func send(_ message: AlertMessage) async throws {
    var curl = connection
    curl.add("mail-from", mail.sender)
    for recipient in mail.recipients { curl.add("mail-rcpt", recipient) }
    curl.add("upload-file", "-")
    try await run(curl, input: text(of: message))
  }

  /// Connects and logs in.
  func probe() async throws {
    var curl = connection
    curl.add("request", "NOOP")
    try await run(curl, input: nil)
  }

  /// Whether to verify the server's certificate. Verification is skipped only for a loopback server that needs no
  /// login, because Debian's Postfix uses a self-signed certificate and a loopback connection cannot be intercepted.
  var verifiesCertificate: Bool {
    let isLoopback = #/smtps?://(?:localhost|127\.0\.0\.1|\[::1\])(?::[0-9]+)?/#.ignoresCase()
    return mail.login != nil || server.wholeMatch(of: isLoopback) == nil
  }

  private var connection: Curl {
    var curl = Curl(url: server)
    // A password is never sent without TLS.
    curl.add(mail.login == nil ? "ssl" : "ssl-reqd")
    if !verifiesCertificate { curl.add("insecure") }
    if let login = mail.login { curl.add("user", login) }
    return curl
  }

  /// Formats the mail as in RFC 5322. Base64 (RFC 2045 and 2047) keeps text from being read as a header.
  private func text(of message: AlertMessage) -> String {
    let subject = Array((message.headers["Subject"] ?? "").unicodeScalars)
    let words = stride(from: 0, to: subject.count, by: 11).map { start in
      "=?utf-8?b?\(Data(String(String.UnicodeScalarView(subject[start...].prefix(11))).utf8).base64EncodedString())?="
    }
    let isPlain = subject.allSatisfy { (" "..."~").contains($0) }
    let lines = [
      "From: Warren <\(mail.sender)>",
      "To: \(mail.recipients.joined(separator: ", "))",
      "Subject: \(isPlain ? String(String.UnicodeScalarView(subject)) : words.joined(separator: "\r\n "))",
      "Date: \(Self.date)",
      "Message-ID: <\(UUID().uuidString)\(mail.sender.drop { $0 != "@" })>",
      "MIME-Version: 1.0",
      "Content-Type: text/plain; charset=utf-8",
      "Content-Transfer-Encoding: base64",
      "",
      Data(message.body ?? []).base64EncodedString(options: .lineLength76Characters),
    ]
    return lines.map { $0 + "\r\n" }.joined()
  }

  private static var date: String {
    var now = time(nil)
    var parts = tm()
    gmtime_r(&now, &parts)
    var text = [CChar](repeating: 0, count: 64)
    let count = strftime(&text, text.count, "%a, %d %b %Y %H:%M:%S +0000", &parts)
    return String(decoding: text.prefix(count).map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }

  /// Runs curl, and maps its exit statuses (see curl(1)) to fixed texts, because curl's messages may contain the URL.
  private func run(_ curl: Curl, input: String?) async throws {
    let status: Int32?
    do { status = try await curl.run(input: input, timeout: .seconds(60)).status } catch let error as WarrenError {
      throw DeliveryError(error.message)
    }
    switch status {
    case 0: return
    case 6, 7, 28: throw DeliveryError("the server cannot be reached")
    case 35: throw DeliveryError("the TLS connection failed")
    case 60:
      throw DeliveryError(
        "the server's certificate is not trusted; add its authority to the system's on every manager, "
          + "or for a manager's own server use smtp://localhost without a login")
    case 64: throw DeliveryError("the server offers no TLS, which a password needs")
    case 67: throw DeliveryError("the server refused the login")
    default: throw DeliveryError("the server refused the message (curl's status \(status ?? -1))")
    }
  }
}
